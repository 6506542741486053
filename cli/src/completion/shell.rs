//! The supported shells: their scripts, and the replies that those read.
//!
//! A reply's first line is `files` if the shell should complete file names too, or else `words`. Candidates follow, one a line.

use frontend::{Environment, PROGRAM};

use super::bash::BashLine;
use super::suggest::{Candidate, suggest};

#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shell {
    Bash,
    Zsh,
    Fish,
    Powershell,
}

impl Shell {
    pub(super) fn name(self) -> &'static str {
        match self {
            Shell::Bash => "bash",
            Shell::Zsh => "zsh",
            Shell::Fish => "fish",
            Shell::Powershell => "powershell",
        }
    }

    /// Returns the script that completes the command `program`.
    pub(super) fn script(self, program: &str) -> String {
        let script = match self {
            Shell::Bash => include_str!("scripts/bash"),
            Shell::Zsh => include_str!("scripts/zsh"),
            Shell::Fish => include_str!("scripts/fish"),
            Shell::Powershell => include_str!("scripts/powershell"),
        };
        script.replace(PROGRAM, program)
    }

    /// Answers a script. zsh and fish pass the words up to the cursor; bash passes that text, and the end of it to replace.
    pub(super) fn reply(self, args: &[String], env: &Environment) -> String {
        match self {
            Shell::Bash => BashLine::parse(args)
                .map(|line| format_reply(&line.words, env, |candidate| line.replacement(&candidate.value)))
                .unwrap_or_default(),
            // It drops empty arguments and splits some that look like flags, so its script puts a sign before each word.
            Shell::Powershell => {
                let words: Vec<String> =
                    args.iter().map(|word| word.strip_prefix('=').unwrap_or(word).to_owned()).collect();
                Shell::Fish.reply(&words, env)
            }
            Shell::Zsh => format_reply(args, env, |candidate| {
                let value = candidate.value.replace('\\', r"\\").replace(':', r"\:");
                Some(described(value, ':', &candidate.description))
            }),
            Shell::Fish => format_reply(args, env, |candidate| {
                Some(described(candidate.value, '\t', &candidate.description))
            }),
        }
    }
}

fn format_reply(words: &[String], env: &Environment, format: impl Fn(Candidate) -> Option<String>) -> String {
    let [_program, before @ .., current] = words else { return String::new() };
    let suggestions = suggest(before, current, env);

    let mut lines = vec![if suggestions.include_files { "files" } else { "words" }.to_owned()];
    lines.extend(suggestions.candidates.into_iter().filter_map(format));
    lines.join("\n")
}

fn described(value: String, separator: char, description: &str) -> String {
    if description.is_empty() { value } else { format!("{value}{separator}{description}") }
}
