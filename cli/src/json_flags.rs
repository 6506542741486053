//! `-json` and `-json-output`, which every command gets without declaring them.
//!
//! Limits: a command that declares one of the two itself keeps its meaning, since scripts rely on it. If that `-json` is about
//! a file and not about the output, it needs another id than `json`.

use clap::{Arg, ArgAction, Command};
use frontend::{OutputMode, WITHOUT_JSON};

/// A flag that is added to commands.
struct Flag {
    id: &'static str,
    name: &'static str,
    help: &'static str,
}

const FLAGS: [Flag; 2] = [
    Flag { id: "added_json", name: "json", help: "Same as -json-output" },
    Flag { id: "added_json_output", name: "json-output", help: "Print the result and any errors as JSON" },
];

impl Flag {
    fn find_in<'a>(&self, command: &'a Command) -> Option<&'a Arg> {
        command.get_arguments().find(|arg| arg.get_long() == Some(self.name))
    }

    /// Returns the value that a word gives this flag; `None` if the word is something else or the command's own flag.
    fn value(&self, command: &Command, word: &str) -> Option<bool> {
        let body = word.strip_prefix('-')?.trim_start_matches('-');
        let (name, value) = body.split_once('=').unwrap_or((body, "true"));
        let is_added = self.find_in(command).is_none_or(|arg| arg.get_id() == self.id);
        text::parse_bool(value).filter(|_| is_added && name == self.name)
    }
}

/// Adds the flags that a built command lacks. They are for help, completion and `go_flags`: [`take`] keeps them from clap.
pub(crate) fn add(mut command: Command) -> Command {
    if command.get_groups().any(|group| group.get_id() == WITHOUT_JSON) {
        return command;
    }

    for flag in &FLAGS {
        if flag.find_in(&command).is_none() {
            let arg = Arg::new(flag.id).long(flag.name).help(flag.help);
            command = command.arg(arg.action(ArgAction::SetTrue).num_args(0));
        }
    }
    command
}

/// Returns the mode that the words ask for. They need not be valid, so that usage errors can be JSON too.
pub(crate) fn mode(command: &Command, words: &[String]) -> OutputMode {
    let flags = &words[..end_of_flags(words)];
    let is_set = |flag: &Flag| flags.iter().rev().find_map(|word| flag.value(command, word)) == Some(true);
    if FLAGS.iter().any(is_set) { OutputMode::Json } else { OutputMode::Text }
}

/// Removes the added flags from the words for clap and returns their mode. They imply the command's own `-json`.
pub(crate) fn take(command: &Command, words: &mut Vec<String>) -> OutputMode {
    let mode = mode(command, words);
    let arguments = words.split_off(end_of_flags(words));
    words.retain(|word| FLAGS.iter().all(|flag| flag.value(command, word).is_none()));

    let has_own_flag = command.get_arguments().any(|arg| arg.get_id() == "json");
    if mode == OutputMode::Json && has_own_flag && !words.iter().any(|word| word == "--json") {
        words.push("--json".to_owned());
    }
    words.extend(arguments);
    mode
}

fn end_of_flags(words: &[String]) -> usize {
    words.iter().position(|word| word == "--").unwrap_or(words.len())
}
