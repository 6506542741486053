//! This process's terminal: keys one by one, and its size.

use std::io::{self, stdin};

use api::ExecInput;
use rustix::termios::{OptionalActions, Termios, tcgetattr, tcgetwinsize, tcsetattr};

/// A terminal that passes keys on as they are typed, until this is dropped.
pub(super) struct Raw(Termios);

impl Raw {
    pub(super) fn enter() -> io::Result<Self> {
        let before = tcgetattr(stdin())?;
        let mut raw = before.clone();
        raw.make_raw();
        tcsetattr(stdin(), OptionalActions::Now, &raw)?;
        Ok(Self(before))
    }
}

impl Drop for Raw {
    fn drop(&mut self) {
        // A terminal that has gone needs no mending.
        let _ = tcsetattr(stdin(), OptionalActions::Drain, &self.0);
    }
}

/// Returns the size of the terminal, as the command is told it.
pub(super) fn size() -> Option<ExecInput> {
    let size = tcgetwinsize(stdin()).ok()?;
    Some(ExecInput::Size { rows: size.ws_row, columns: size.ws_col })
}
