//! Settings of the log.

use super::{Facility, FileSettings, Level};

/// The destinations and verbosity of the log.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The verbosity.
    pub level: Level,
    /// Lines are JSON.
    pub json: bool,
    /// Lines say which code wrote them.
    pub place: bool,
    /// A file that gets the log as well.
    pub file: Option<FileSettings>,
    /// The system's log gets it as well.
    pub syslog: Option<Facility>,
}

impl Settings {
    /// Text to standard error.
    #[must_use]
    pub fn new(level: Level) -> Self {
        Self { level, json: false, place: false, file: None, syslog: None }
    }
}
