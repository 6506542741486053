//! Candidates for the word at the cursor, whatever the shell.

use clap::builder::StyledStr;
use clap::{Arg, Command};
use frontend::Environment;
use frontend::contexts::{self, Contexts};

use super::cluster;
use super::line::Line;
use super::value::ValueKind;
use crate::local::platform::DEV_VERBS;
use crate::{command_tree, go_flags, manual};

/// Flags that come without a command.
const TOP_LEVEL_FLAGS: [(&str, &str); 3] = [
    ("version", "Print the version"),
    ("autocomplete-install", "Set up completion for your shells"),
    ("autocomplete-uninstall", "Remove completion from your shells"),
];

#[derive(Default)]
pub(super) struct Suggestions {
    pub(super) candidates: Vec<Candidate>,
    pub(super) include_files: bool,
}

pub(super) struct Candidate {
    /// The whole word, unquoted.
    pub(super) value: String,
    pub(super) description: String,
}

impl Candidate {
    pub(super) fn new(value: &str, description: &str) -> Candidate {
        Candidate { value: value.to_owned(), description: description.replace(char::is_control, " ") }
    }
}

/// Returns the ways to finish `current`, given the words between the program's name and it.
pub(super) fn suggest(before: &[String], current: &str, env: &Environment) -> Suggestions {
    let root = command_tree::along(before);
    let line = Line::parse(&root, before);

    let mut suggestions = flags_or_values(&line, current, env);
    let candidates = &mut suggestions.candidates;
    if line.takes_subcommand() {
        candidates.extend(subcommands(line.command, current));
    }
    if before == ["dev"] {
        candidates.extend(DEV_VERBS.map(|verb| Candidate::new(verb, "")));
    }
    if line.path == ["help"] && line.flag("search").is_none() {
        candidates.extend(help_subjects(&line.arguments, current));
    }

    candidates.retain(|candidate| {
        candidate.value.starts_with(current) && !candidate.value.contains(char::is_control)
    });
    candidates.sort_by(|a, b| a.value.cmp(&b.value));
    candidates.dedup_by(|a, b| a.value == b.value);
    suggestions
}

/// Returns the commands and the parts of the manual that may follow the arguments of `help`.
fn help_subjects(arguments: &[&str], current: &str) -> Vec<Candidate> {
    let words: Vec<String> = arguments.iter().map(|&word| word.to_owned()).collect();
    let root = command_tree::along(&words);
    let command = words.iter().try_fold(&root, |command, word| command.find_subcommand(word));

    let mut candidates = command.map(|command| subcommands(command, current)).unwrap_or_default();
    candidates
        .extend(manual::next_words(&words, current).iter().map(|(word, about)| Candidate::new(word, about)));
    candidates
}

fn flags_or_values(line: &Line<'_>, current: &str, env: &Environment) -> Suggestions {
    if line.open_flag.is_some() || !line.takes_flags || !current.starts_with('-') {
        return values(line.open_flag.or(line.next_argument()), current, line, env);
    }
    let Some((flag, prefix)) = current.split_once('=') else {
        let dashes = if current.starts_with("--") { "--" } else { "-" };
        return Suggestions { candidates: flags(line, dashes), include_files: false };
    };

    let mut suggestions =
        values(go_flags::find(line.command, flag.trim_start_matches('-')), prefix, line, env);
    for candidate in &mut suggestions.candidates {
        candidate.value = format!("{flag}={}", candidate.value);
    }
    suggestions
}

fn subcommands(parent: &Command, prefix: &str) -> Vec<Candidate> {
    let matching = parent
        .get_subcommands()
        .filter(|command| !command.is_hide_set() && command.get_name().starts_with(prefix));
    let built = matching.cloned().map(command_tree::built);
    built.map(|command| Candidate::new(command.get_name(), &first_sentence(command.get_about()))).collect()
}

fn flags(line: &Line<'_>, dashes: &str) -> Vec<Candidate> {
    let flag = |name: &str, help: &str| Candidate::new(&format!("{dashes}{name}"), help);
    let visible = line.command.get_arguments().filter(|arg| !arg.is_hide_set());

    let mut flags = vec![flag("help", "Show the help")];
    flags.extend(visible.filter_map(|arg| Some(flag(arg.get_long()?, &first_sentence(arg.get_help())))));
    if line.path.is_empty() {
        flags.extend(TOP_LEVEL_FLAGS.map(|(name, help)| flag(name, help)));
    }
    flags
}

fn values(arg: Option<&Arg>, prefix: &str, line: &Line<'_>, env: &Environment) -> Suggestions {
    let Some(arg) = arg else { return Suggestions::default() };

    let candidates = match ValueKind::of(arg, line) {
        ValueKind::File => return Suggestions { candidates: Vec::new(), include_files: true },
        ValueKind::Choice(words) => words.iter().map(|word| Candidate::new(word, "")).collect(),
        ValueKind::Cluster(resources) => cluster::look_up(resources, prefix, line, env).unwrap_or_default(),
        ValueKind::Context => {
            let by_name = Contexts::load(env).unwrap_or_default().by_name;
            let none =
                (line.path != ["context", "remove"]).then(|| Candidate::new(contexts::NONE, "No context"));
            by_name.iter().map(|(name, saved)| Candidate::new(name, &saved.address)).chain(none).collect()
        }
    };
    Suggestions { candidates, include_files: false }
}

fn first_sentence(help: Option<&StyledStr>) -> String {
    let text = help.map(StyledStr::to_string).unwrap_or_default();
    text.split(". ").next().unwrap_or_default().to_owned()
}
