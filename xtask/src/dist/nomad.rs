//! The command name `nomad`: links to the program, its man pages and its completions.
//!
//! Limits: no unit and no settings; the agent is that of the package `nomadctl`.

use anyhow::{Context as _, Result};

use super::files::{LINK, Packed};
use super::help::Page;
use super::{Program, man};

/// Name of the package.
pub(super) const PACKAGE: &str = "nomadctl-nomad";

/// Returns the files of the package, ordered by path.
pub(super) fn files(pages: &[Page], completions: Vec<Packed>) -> Vec<Packed> {
    let link = |path: String, to: String| Packed { path, mode: LINK, bytes: to.into() };
    let mut files = vec![
        link("usr/bin/nomad".to_owned(), "nomadctl".to_owned()),
        link(format!("usr/share/doc/{PACKAGE}"), "nomadctl".to_owned()),
    ];
    let page = |page: &Page| {
        let name = man::name(page);
        link(format!("usr/share/man/man1/{}", name.replacen("nomadctl", "nomad", 1)), name)
    };
    files.extend(pages.iter().map(page));
    files.extend(completions);
    files.sort_by(|a, b| a.path.cmp(&b.path));
    files
}

/// The version of Nomad that the program stands in for, such as `2.0.5`.
pub(super) fn version(program: &Program) -> Result<String> {
    let text = program.run(&["version", "-nomad"])?;
    let version = text.lines().find_map(|line| line.strip_prefix("Nomad v"));
    Ok(version.context("the program does not say which version of Nomad it stands in for")?.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_leads_to_the_program_and_its_pages() {
        let page = Page {
            words: vec!["job".to_owned(), "plan".to_owned()],
            text: String::new(),
            commands: Vec::new(),
        };
        let files = files(&[page], Vec::new());
        let links = files.iter().filter(|file| file.mode == LINK);
        let links: Vec<String> =
            links.map(|file| format!("{} -> {}", file.path, String::from_utf8_lossy(&file.bytes))).collect();
        assert_eq!(
            links,
            [
                "usr/bin/nomad -> nomadctl",
                "usr/share/doc/nomadctl-nomad -> nomadctl",
                "usr/share/man/man1/nomad-job-plan.1 -> nomadctl-job-plan.1",
            ]
        );
    }
}
