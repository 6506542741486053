//! No helper processes: the command line has only its own user's input, and works on it itself.

use std::io::{self, ErrorKind};
use std::path::Path;
use std::process::{Child, ExitStatus};
use std::time::Duration;

use crate::{HelperLimit, HelperLimits};

/// The connection that a helper would have.
pub type Channel = std::fs::File;

/// Fails.
pub fn spawn(_program: &Path, _subcommand: &str, _timeout: Duration) -> io::Result<(Child, Channel)> {
    Err(ErrorKind::Unsupported.into())
}

/// Fails.
pub fn parent() -> io::Result<Channel> {
    Err(ErrorKind::Unsupported.into())
}

/// Fails.
pub fn confine(_limits: HelperLimits) -> io::Result<()> {
    Err(ErrorKind::Unsupported.into())
}

/// Returns none.
#[must_use]
pub const fn exceeded_limit(_status: ExitStatus) -> Option<HelperLimit> {
    None
}
