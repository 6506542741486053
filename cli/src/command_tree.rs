//! The tree of commands, built lazily.
//!
//! Purpose: the flags of all commands take megabytes and many milliseconds to build, and a start needs those of one.
//! Limits: groups, names and attributes of variants are always there. Until it is [`built`], any other command looks as if
//! it had no text, no flags and no subcommands.

use std::mem;

use clap::builder::Resettable;
use clap::{Command, CommandFactory};

use crate::json_flags;
use crate::local::Cli;

/// Returns the tree in which only the command that `words` begin with is built.
pub(crate) fn along(words: &[String]) -> Command {
    let mut root = Cli::command();
    let mut command = &mut root;
    for word in words {
        let Some(next) = command.find_subcommand_mut(word) else { break };
        *next = built(mem::take(next));
        command = next;
    }
    root
}

/// Returns a command with its texts and flags. A group stays as it is, since clap would build everything below it.
pub(crate) fn built(command: Command) -> Command {
    if command.has_subcommands() {
        return command;
    }
    let about = command.get_about().cloned();
    let long_about = command.get_long_about().cloned().map_or(Resettable::Reset, Resettable::Value);
    // The root hands these settings down only when it parses.
    let mut command = command.disable_help_flag(true).disable_help_subcommand(true);
    command.build();
    let command = json_flags::add(command);
    match about {
        // Building has replaced the text of the variant with that of its arguments, which several commands may share.
        Some(about) => command.about(about).long_about(long_about),
        None => command,
    }
}

/// Returns every command that can be run, such as `job run`, including the hidden ones.
#[must_use]
pub fn command_paths() -> Vec<String> {
    fn paths(command: &Command) -> Vec<String> {
        let name = command.get_name();
        let own = (!command.is_subcommand_required_set()).then(|| name.to_owned());
        let below = command.get_subcommands().flat_map(paths).map(|path| format!("{name} {path}"));
        own.into_iter().chain(below).collect()
    }
    whole().get_subcommands().flat_map(paths).collect()
}

/// Returns the tree with every command built.
pub(crate) fn whole() -> Command {
    fn with_all_below(command: Command) -> Command {
        built(command).mut_subcommands(with_all_below)
    }
    with_all_below(Cli::command())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn typed(line: &str) -> Command {
        along(&line.split(' ').map(str::to_owned).collect::<Vec<_>>())
    }

    /// Returns the paths of the commands that have flags or arguments, among this one and all below it.
    fn with_arguments(path: &str, command: &Command) -> Vec<String> {
        let own = command.get_arguments().next().map(|_| path.trim_start().to_owned());
        let below = |below: &Command| with_arguments(&format!("{path} {}", below.get_name()), below);
        own.into_iter().chain(command.get_subcommands().flat_map(below)).collect()
    }

    #[test]
    fn commands_off_the_path_are_not_built() {
        for (line, wanted) in [
            ("agent -config server.hcl", &["agent"][..]),
            ("job run status", &["job run"]),
            ("operator raft list-peers", &["operator raft list-peers"]),
            ("monitor export", &["monitor", "monitor export"]),
            ("job", &[]),
            ("jbo run", &[]),
            ("-version", &[]),
        ] {
            assert_eq!(with_arguments("", &typed(line)), wanted, "{line}");
        }
    }

    #[test]
    fn the_whole_tree_has_the_arguments_of_commands_at_every_depth() {
        let found = with_arguments("", &whole());
        assert!(found.len() > 150, "only {} commands", found.len());
        for path in ["agent", "node-status", "job run", "monitor export", "operator root keyring rotate"] {
            assert!(found.iter().any(|one| one == path), "{path}");
        }
    }

    #[test]
    fn building_adds_no_help_of_clap() {
        let root = typed("monitor");
        let monitor = root.find_subcommand("monitor").unwrap();
        assert!(monitor.get_arguments().all(|arg| arg.get_long() != Some("help")));
        assert_eq!(monitor.get_subcommands().map(Command::get_name).collect::<Vec<_>>(), ["export"]);
    }

    #[test]
    fn the_text_of_a_variant_wins_over_that_of_its_arguments() {
        let root = typed("sentinel apply");
        let apply = root.find_subcommand("sentinel").unwrap().find_subcommand("apply").unwrap();
        assert_eq!(apply.get_about().unwrap().to_string(), "Write a Sentinel policy (not supported)");
        assert!(apply.get_arguments().any(|arg| arg.get_long() == Some("address")));
    }
}
