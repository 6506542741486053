//! The program's help as data: every command with its text and the commands below it.

use anyhow::Result;

use super::Program;

/// Deepest command there is, such as `operator raft list-peers`.
const MAX_DEPTH: usize = 4;

/// The help of one command.
pub(super) struct Page {
    /// Its words, without the program's name.
    pub(super) words: Vec<String>,
    /// The whole text.
    pub(super) text: String,
    /// The commands below it.
    pub(super) commands: Vec<String>,
}

/// Reads the help of every command.
pub(super) fn pages(program: &Program) -> Result<Vec<Page>> {
    let mut pages = Vec::new();
    let mut wanted = vec![Vec::new()];
    while let Some(words) = wanted.pop() {
        let mut asked: Vec<&str> = words.iter().map(String::as_str).collect();
        asked.push("-help");
        let page = read(words.clone(), program.run(&asked)?);
        if words.len() < MAX_DEPTH {
            let below = page.commands.iter().map(|name| [words.clone(), vec![name.clone()]].concat());
            wanted.extend(below);
        }
        pages.push(page);
    }
    pages.sort_by(|a, b| a.words.cmp(&b.words));
    Ok(pages)
}

fn read(words: Vec<String>, text: String) -> Page {
    let mut commands = Vec::new();
    let mut in_commands = false;
    for line in text.lines() {
        if !line.starts_with(' ') {
            in_commands = line.to_lowercase().ends_with("commands:");
        } else if in_commands {
            commands.extend(line.trim().split_once("  ").map(|(name, _)| name.to_owned()));
        }
    }
    Page { words, text, commands }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn help_becomes_data() {
        let text = "Usage: nomadctl job <command>\n\nCommands:\n    plan    Show what would change\n\nOptions:\n  -json\n    Print JSON\n  -address=<addr>\n";
        let page = read(vec!["job".to_owned()], text.to_owned());
        assert_eq!(page.commands, ["plan"]);
    }
}
