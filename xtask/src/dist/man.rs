//! Man pages, in the macros of man(7).

use super::help::Page;

/// Name of a command's page, such as `nomadctl-job-plan.1`.
pub(super) fn name(page: &Page) -> String {
    let words = page.words.iter().map(|word| format!("-{word}"));
    format!("nomadctl{}.1", words.collect::<String>())
}

/// Writes a command's page: its help, line by line.
pub(super) fn write(page: &Page) -> String {
    let title = ["nomadctl".to_owned()].into_iter().chain(page.words.iter().cloned()).collect::<Vec<_>>();
    // The program's own help begins with the list of commands.
    let first = page.text.lines().skip(1).find(|line| !line.trim().is_empty());
    let about = first.filter(|_| !page.words.is_empty()).unwrap_or("workload orchestrator");
    let usage = page.text.lines().next().unwrap_or_default().trim_start_matches("Usage: ");
    let body: String = page.text.lines().skip(1).map(|line| format!("{}\n", escape(line))).collect();
    format!(
        ".TH \"{}\" 1\n.SH NAME\n{} \\- {}\n.SH SYNOPSIS\n{}\n.SH DESCRIPTION\n.nf\n{body}.fi\n",
        title.join("-").to_uppercase(),
        escape(&title.join("-")),
        escape(about.trim()),
        escape(usage),
    )
}

fn escape(line: &str) -> String {
    let line = line.replace('\\', "\\e").replace('-', "\\-");
    // A dot or a quote at the beginning would be a macro.
    if line.starts_with(['.', '\'']) { format!("\\&{line}") } else { line }
}
