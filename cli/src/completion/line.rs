//! The finished words of a command line, sorted into command, flags and arguments. Mistakes are tolerated.

use clap::{Arg, ArgAction, Args as _, Command, FromArgMatches as _};
use frontend::GlobalArgs;

use crate::go_flags::{self, Parsed};

/// The words before the one that is being completed.
pub(super) struct Line<'a> {
    /// The words that name the command.
    pub(super) path: Vec<&'a str>,
    pub(super) command: &'a Command,
    pub(super) arguments: Vec<&'a str>,
    /// The flag whose value comes next.
    pub(super) open_flag: Option<&'a Arg>,
    /// Whether a flag may come next.
    pub(super) takes_flags: bool,
    flags: Vec<(&'a str, &'a str)>,
}

impl<'a> Line<'a> {
    pub(super) fn parse(root: &'a Command, words: &'a [String]) -> Line<'a> {
        let mut line = Line {
            path: Vec::new(),
            command: root,
            arguments: Vec::new(),
            open_flag: None,
            takes_flags: true,
            flags: Vec::new(),
        };
        for word in words {
            line.push(word);
        }
        line
    }

    fn push(&mut self, word: &'a str) {
        if let Some(flag) = self.open_flag.take() {
            self.flags.push((flag.get_long().unwrap_or_default(), word));
        } else if self.takes_subcommand()
            && let Some(command) = self.command.find_subcommand(word)
        {
            self.path.push(word);
            self.command = command;
        } else if self.takes_flags && word == "--" {
            self.takes_flags = false;
        } else if self.takes_flags
            && let Some(body) = go_flags::flag_body(word)
        {
            self.open_flag = go_flags::find(self.command, body).filter(|flag| go_flags::takes_value(flag));
            if self.open_flag.is_none() {
                self.flags.push(body.split_once('=').unwrap_or((body, "true")));
            }
        } else {
            self.arguments.push(word);
            self.takes_flags &= go_flags::are_allowed_anywhere(&self.path);
        }
    }

    pub(super) fn takes_subcommand(&self) -> bool {
        self.flags.is_empty() && self.arguments.is_empty() && self.open_flag.is_none()
    }

    /// Returns the positional argument that comes next.
    pub(super) fn next_argument(&self) -> Option<&'a Arg> {
        let repeated =
            self.command.get_positionals().find(|arg| matches!(arg.get_action(), ArgAction::Append));
        self.command.get_positionals().nth(self.arguments.len()).or(repeated)
    }

    /// Returns the last value of a flag.
    pub(super) fn flag(&self, name: &str) -> Option<&'a str> {
        self.flags.iter().rev().find(|(flag, _)| *flag == name).map(|(_, value)| *value)
    }

    /// Returns the general flags; `None` if the command does not talk to a cluster.
    pub(super) fn global_args(&self) -> Option<GlobalArgs> {
        go_flags::find(self.command, "context")?;

        let general = GlobalArgs::augment_args(Command::new("general").no_binary_name(true));
        let known = self.flags.iter().filter(|(name, _)| go_flags::find(&general, name).is_some());
        let words: Vec<String> = known.map(|(name, value)| format!("-{name}={value}")).collect();

        let Ok(Parsed::Words(words)) = go_flags::rewrite(&general, &words) else { return None };
        GlobalArgs::from_arg_matches(&general.try_get_matches_from(words).ok()?).ok()
    }
}
