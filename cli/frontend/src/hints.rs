//! Command lines for the user to paste. They reach the same cluster, region and namespace as the running command.
//!
//! Limits: only flags are repeated, since the environment and the current context still apply. Secrets are left out.

use crate::PROGRAM;

/// The flags that choose a target or are needed to connect to it.
const TARGET_FLAGS: [&str; 10] = [
    "address",
    "context",
    "region",
    "namespace",
    "ca-cert",
    "ca-path",
    "client-cert",
    "client-key",
    "tls-server-name",
    "tls-skip-verify",
];
/// The flags whose values are never printed.
const SECRET_FLAGS: [&str; 2] = ["token", "secret"];

/// The running command, from which suggested commands are derived.
#[derive(Clone, Debug, Default)]
pub struct Hints {
    name: String,
    flags: Vec<Flag>,
    arguments: Vec<String>,
}

#[derive(Clone, Debug)]
struct Flag {
    name: String,
    value: Option<String>,
}

impl Hints {
    /// Takes a command's name and its words as clap gets them: `--switch`, `--name=value`, `--`, then the arguments.
    #[must_use]
    pub fn new(name: &str, words: &[String]) -> Self {
        let mut words = words.iter();
        let flags = words.by_ref().take_while(|word| *word != "--").map(|word| Flag::parse(word));
        let flags = flags.filter(|flag| !SECRET_FLAGS.contains(&flag.name.as_str())).collect();
        Self { name: name.to_owned(), flags, arguments: words.cloned().collect() }
    }

    /// Overrides a flag, such as the namespace where a job file has its own.
    pub fn set(&mut self, name: &str, value: &str) {
        self.flags.retain(|flag| flag.name != name);
        self.flags.push(Flag { name: name.to_owned(), value: Some(value.to_owned()) });
    }

    /// Returns a command line for the same target. `command` may have flags; arguments go after the result.
    #[must_use]
    pub fn command(&self, command: &str) -> String {
        format!("{PROGRAM} {command}{}", self.target_flags())
    }

    /// Returns the flags that choose the target, each with a leading space.
    #[must_use]
    pub fn target_flags(&self) -> String {
        self.flags_where(|name| TARGET_FLAGS.contains(&name))
    }

    /// Returns the running command with another page token.
    pub(crate) fn next_page(&self, token: &str) -> String {
        let flags = self.flags_where(|name| name != "page-token");
        let mut words = vec![format!("{PROGRAM} {}{flags} -page-token", self.name), shell_quote(token)];
        words.extend(self.arguments.iter().map(|argument| shell_quote(argument)));
        words.join(" ")
    }

    fn flags_where(&self, is_wanted: impl Fn(&str) -> bool) -> String {
        let format = |Flag { name, value }: &Flag| match value {
            Some(value) => format!(" -{name}={}", shell_quote(value)),
            None => format!(" -{name}"),
        };
        self.flags.iter().filter(|flag| is_wanted(&flag.name)).map(format).collect()
    }
}

impl Flag {
    fn parse(word: &str) -> Self {
        let word = word.trim_start_matches('-');
        match word.split_once('=') {
            Some((name, value)) => Self { name: name.to_owned(), value: Some(value.to_owned()) },
            None => Self { name: word.to_owned(), value: None },
        }
    }
}

/// Quotes a word if a shell would otherwise change it.
#[must_use]
pub fn shell_quote(word: &str) -> String {
    // For a Windows path, double quotes work in both cmd and PowerShell.
    if std::path::is_separator('\\') && word.contains(['\\', ' ']) && !word.contains(['"', '$', '`', '%']) {
        return format!("\"{word}\"");
    }
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "/:.-_,=%+@".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}
