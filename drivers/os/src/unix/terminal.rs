//! This process's terminal and standard streams.

use std::io::{self, Write, stdin, stdout};

use rustix::fs::{FileType, fstat};
use rustix::io::Errno;
use rustix::termios::{OptionalActions, Termios, tcgetattr, tcgetwinsize, tcsetattr};
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::TerminalSize;

/// A terminal that passes keys on as they are typed, until this is dropped.
#[derive(Debug)]
pub struct RawMode(Termios);

impl RawMode {
    /// Fails unless standard input is a terminal.
    pub fn enter() -> io::Result<Self> {
        let before = tcgetattr(stdin())?;
        let mut raw = before.clone();
        raw.make_raw();
        tcsetattr(stdin(), OptionalActions::Now, &raw)?;
        Ok(Self(before))
    }
}

impl Drop for RawMode {
    fn drop(&mut self) {
        // A terminal that has gone needs no mending.
        let _ = tcsetattr(stdin(), OptionalActions::Drain, &self.0);
    }
}

/// Returns the size of the terminal.
#[must_use]
pub fn size() -> Option<TerminalSize> {
    let size = tcgetwinsize(stdin()).or_else(|_| tcgetwinsize(stdout())).ok()?;
    Some(TerminalSize { rows: size.ws_row, columns: size.ws_col })
}

/// The changes of that size.
#[derive(Debug)]
pub struct Resizes(Signal);

impl Resizes {
    /// Must be called within a runtime.
    #[must_use]
    pub fn watch() -> Option<Self> {
        signal(SignalKind::window_change()).ok().map(Self)
    }

    /// Waits for the next one.
    pub async fn changed(&mut self) -> Option<()> {
        self.0.recv().await
    }
}

/// Whether standard input is a pipe or a file, rather than a terminal or nothing.
#[must_use]
pub fn has_input() -> bool {
    fstat(stdin()).is_ok_and(|input| FileType::from_raw_mode(input.st_mode) != FileType::CharacterDevice)
}

/// Whether a write to a terminal failed because that was closed.
#[must_use]
pub fn is_hangup(error: &io::Error) -> bool {
    Errno::from_io_error(error) == Some(Errno::IO)
}

/// Returns standard output and standard error, unbuffered.
#[must_use]
pub fn outputs() -> [Box<dyn Write + Send>; 2] {
    [Box::new(RawStdout), Box::new(io::stderr())]
}

/// Standard output without the standard library's wrapper, which reports success if it is not open for writing.
struct RawStdout;

impl Write for RawStdout {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        Ok(rustix::io::write(stdout().lock(), bytes)?)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
