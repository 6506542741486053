//! Log settings of an agent.

use std::path::PathBuf;

use primitives::Nanos;
use telemetry::log::{Facility, FileSettings, Level, Settings};

use super::section::{COUNT, Section};
use super::{AgentConfig, ConfigError};

/// The destinations of the log besides standard error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogSection {
    /// A file, or a folder; empty for none.
    pub file: String,
    /// Lines say which code wrote them.
    pub include_location: bool,
    /// A new file begins after so long.
    pub rotate_duration: Nanos,
    /// A new file begins after so many bytes; 0 for no limit.
    pub rotate_bytes: u64,
    /// Older files that are kept; 0 for all.
    pub rotate_max_files: usize,
    /// The system's log gets it as well.
    pub syslog: bool,
    /// The facility under which the system log files it.
    pub syslog_facility: String,
}

impl Default for LogSection {
    fn default() -> Self {
        Self {
            file: String::new(),
            include_location: false,
            rotate_duration: Nanos::from_mins(24 * 60),
            rotate_bytes: 0,
            rotate_max_files: 0,
            syslog: false,
            syslog_facility: "LOCAL0".to_owned(),
        }
    }
}

/// Reads the keys, which stand at the top level.
pub(crate) fn read(root: &mut Section<'_>, log: &mut LogSection) -> Result<(), ConfigError> {
    root.text("log_file", &mut log.file)?;
    root.flag("log_include_location", &mut log.include_location)?;
    root.duration("log_rotate_duration", &mut log.rotate_duration)?;
    root.number("log_rotate_bytes", COUNT, &mut log.rotate_bytes)?;
    root.number("log_rotate_max_files", COUNT, &mut log.rotate_max_files)?;
    root.flag("enable_syslog", &mut log.syslog)?;
    root.text("syslog_facility", &mut log.syslog_facility)
}

impl AgentConfig {
    /// Returns the destinations and the level of the log.
    ///
    /// # Errors
    /// The level or the facility does not exist.
    pub fn log_settings(&self) -> Result<Settings, ConfigError> {
        let level: Level = self.log_level.parse().map_err(ConfigError::Invalid)?;
        let facility: Facility = self.log.syslog_facility.parse().map_err(ConfigError::Invalid)?;
        let file = (!self.log.file.is_empty()).then(|| FileSettings {
            path: PathBuf::from(&self.log.file),
            max_bytes: self.log.rotate_bytes,
            max_age: self.log.rotate_duration.to_duration(),
            max_files: self.log.rotate_max_files,
            mode: 0o640,
        });
        let syslog = self.log.syslog.then_some(facility);
        Ok(Settings { level, json: self.log_json, place: self.log.include_location, file, syslog })
    }
}
