//! Log levels.

use std::str::FromStr;
use std::sync::atomic::{AtomicU8, Ordering};

/// Libraries that speak of their own insides. What an operator needs to know of them, our own lines say; theirs are for whoever
/// asks for details.
const LIBRARIES: [&str; 16] = [
    "axum",
    "foca",
    "h2",
    "hyper",
    "hyper_util",
    "openraft",
    "quinn",
    "quinn_proto",
    "quinn_udp",
    "redb",
    "rustls",
    "tokio_tungstenite",
    "tower",
    "tower_http",
    "tungstenite",
    "ureq",
];

/// The verbosity of the log; each level includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Nothing.
    Off,
    /// Failures.
    Error,
    /// Possible problems.
    Warn,
    /// Normal events.
    Info,
    /// The details behind events.
    Debug,
    /// Everything.
    Trace,
}

impl Level {
    /// All levels, the quietest first.
    pub const ALL: [Level; 6] =
        [Level::Off, Level::Error, Level::Warn, Level::Info, Level::Debug, Level::Trace];

    /// Its name in logs and settings.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Off => "OFF",
            Self::Error => "ERROR",
            Self::Warn => "WARN",
            Self::Info => "INFO",
            Self::Debug => "DEBUG",
            Self::Trace => "TRACE",
        }
    }

    /// Whether an event of this level, said by `target`, is worth a line for somebody who wants `self`.
    #[must_use]
    pub fn shows(self, event: Level, target: &str) -> bool {
        let library = target.split("::").next().is_some_and(|name| LIBRARIES.contains(&name));
        let wanted = match (library, self) {
            (false, level) => level,
            (true, Self::Off | Self::Error | Self::Warn | Self::Info) => Self::Off,
            (true, Self::Debug) => Self::Warn,
            (true, Self::Trace) => Self::Info,
        };
        event <= wanted
    }
}

impl FromStr for Level {
    type Err = String;

    /// Reads a level in any case; the error names what was given.
    fn from_str(text: &str) -> Result<Self, String> {
        let known = Self::ALL.into_iter().find(|level| level.as_str().eq_ignore_ascii_case(text));
        known.ok_or_else(|| format!("Unknown log level: {text}"))
    }
}

impl From<&tracing::Level> for Level {
    fn from(level: &tracing::Level) -> Self {
        match *level {
            tracing::Level::ERROR => Self::Error,
            tracing::Level::WARN => Self::Warn,
            tracing::Level::INFO => Self::Info,
            tracing::Level::DEBUG => Self::Debug,
            tracing::Level::TRACE => Self::Trace,
        }
    }
}

/// A level that can be changed while others read it.
#[derive(Debug)]
pub(super) struct SharedLevel(AtomicU8);

impl SharedLevel {
    pub(super) const fn new(level: Level) -> Self {
        Self(AtomicU8::new(level as u8))
    }

    pub(super) fn get(&self) -> Level {
        let number = self.0.load(Ordering::Relaxed);
        Level::ALL.get(usize::from(number)).copied().unwrap_or(Level::Trace)
    }

    pub(super) fn set(&self, level: Level) {
        self.0.store(level as u8, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn libraries_are_heard_only_by_who_debugs() {
        let library = "openraft::core::raft_core";
        assert!(Level::Info.shows(Level::Info, "server::quorum"));
        assert!(!Level::Info.shows(Level::Error, library));
        assert!(Level::Debug.shows(Level::Warn, library));
        assert!(!Level::Debug.shows(Level::Info, library), "the level of 'agent -dev'");
        assert!(Level::Trace.shows(Level::Info, library));
        assert!(!Level::Trace.shows(Level::Debug, library));
    }
}
