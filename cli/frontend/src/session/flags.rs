//! The flags that sessions share.

use std::io::IsTerminal as _;

use super::escape::Escape;
use crate::{CommandError, Ui};

/// Flags for the input and terminal of a remote command.
#[derive(clap::Args, Debug)]
pub struct SessionArgs {
    /// Pass standard input to the command
    #[arg(long = "i", value_name = "bool", default_value = "true", action = clap::ArgAction::Set)]
    interactive: bool,

    /// Allocate a pseudo-terminal. Default: true if standard input and output are terminals
    #[arg(long = "t", value_name = "bool", action = clap::ArgAction::Set)]
    terminal: Option<bool>,

    /// Escape character: at the start of a line and followed by a dot, it ends a terminal session; none disables it
    #[arg(long = "e", value_name = "letter", default_value = "~")]
    escape: String,
}

/// The options of a session.
pub(super) struct Manner {
    /// Whether input is passed on.
    pub(super) interactive: bool,
    /// Whether this process has a terminal whose keys go to the command one by one.
    pub(super) raw: bool,
    /// Finds the letters that end the session.
    pub(super) escape: Escape,
}

impl SessionArgs {
    /// Tells whether the command gets a terminal.
    ///
    /// # Errors
    /// Flags that exclude each other.
    pub fn terminal(&self, ui: &Ui) -> Result<bool, CommandError> {
        let both = ui.is_terminal() && ui.input_is_terminal();
        let terminal = self.terminal.unwrap_or(both && self.interactive);
        if terminal && !self.interactive {
            return Err(CommandError::failed("-i must be enabled if running with tty"));
        }
        self.letter()?;
        Ok(terminal)
    }

    pub(super) fn manner(&self, terminal: bool) -> Result<Manner, CommandError> {
        let raw = terminal && std::io::stdin().is_terminal();
        Ok(Manner { interactive: self.interactive, raw, escape: Escape::new(self.letter()?.filter(|_| raw)) })
    }

    fn letter(&self) -> Result<Option<u8>, CommandError> {
        match self.escape.as_bytes() {
            b"none" | b"" => Ok(None),
            [letter] => Ok(Some(*letter)),
            _ => Err(CommandError::failed("-e requires 'none' or a single character")),
        }
    }
}
