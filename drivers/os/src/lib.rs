//! The seam to the operating system: what differs between Linux, macOS and Windows.
//!
//! `unix` and `windows` have the same modules as far as the command line needs them. Agents run only on Unix, where
//! `cfg(posix)` selects the back end that does without Linux's own interfaces: on macOS, or by the feature `posix`.
//!
//! Must never do: depend on another crate of ours.

#![warn(missing_docs)]

#[cfg(any(posix, windows))]
mod plain_sockets;
mod reports;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

pub use reports::{FatalSignal, HelperLimit, HelperLimits, Outcome, TerminalSize};
#[cfg(unix)]
pub use unix::*;
#[cfg(windows)]
pub use windows::*;

/// Whether the Linux back end is in use, with its cgroups, namespaces and `/proc`.
pub const IS_LINUX: bool = cfg!(all(target_os = "linux", not(posix)));

/// Returns the error for a feature that this back end lacks.
#[must_use]
pub fn needs_linux(feature: &str) -> std::io::Error {
    std::io::Error::new(std::io::ErrorKind::Unsupported, format!("{feature} needs Linux"))
}
