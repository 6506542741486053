//! Starting the log, and changing how much it says.

use std::path::PathBuf;

use parking_lot::Mutex;

use super::file::LogFile;
use super::subscriber::{OWN, Sinks};
use super::syslog::Syslog;
use super::{Level, Settings};

/// An error from starting the log.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// Its file cannot be written.
    #[error("cannot write the log to {}", path.display())]
    File {
        /// The file or folder.
        path: PathBuf,
        /// The underlying I/O error.
        source: std::io::Error,
    },
    /// The system's log does not listen.
    #[error("cannot reach the system's log at /dev/log")]
    Syslog(#[source] std::io::Error),
}

/// Starts the log of this process. A second call only changes the level: a process has one log.
///
/// # Errors
/// A file or the system's log cannot be written.
pub fn start(settings: &Settings) -> Result<(), StartError> {
    let file = match &settings.file {
        None => None,
        Some(file) => {
            let failed = |source| StartError::File { path: file.path.clone(), source };
            Some(Mutex::new(LogFile::open(file.clone()).map_err(failed)?))
        }
    };
    let syslog = settings.syslog.map(Syslog::connect).transpose().map_err(StartError::Syslog)?;
    set_level(settings.level);
    let repeats = Mutex::default();
    let journal = os::process::logs_to_journal();
    let sinks = Sinks { json: settings.json, place: settings.place, journal, file, syslog, repeats };
    // It fails when the log was started before, which is what a second dev cluster in one process does.
    let _ = tracing::subscriber::set_global_default(sinks);
    Ok(())
}

/// Changes how much is written from now on.
pub fn set_level(level: Level) {
    OWN.set(level);
    tracing::callsite::rebuild_interest_cache();
}
