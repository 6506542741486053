//! The log of a server that does not run, and the state that it leads to.
//!
//! Limits: nothing is changed; a directory that a server uses is refused.

use std::path::{Path, PathBuf};

use raft::OpenError;
use raft::offline::{Content, Directory};
use serde_json::{Value, json};
use state::{State, codec};

/// An error from reading a log.
#[derive(Debug, thiserror::Error)]
pub enum OfflineError {
    /// There is none.
    #[error("there is no log of a server in {}", .0.display())]
    NoLog(PathBuf),
    /// A path cannot be examined.
    #[error("cannot read {}", .0.display())]
    Unreadable(PathBuf, #[source] std::io::Error),
    /// The directory cannot be used.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// Its snapshot cannot be read.
    #[error("the snapshot of the log is damaged")]
    Snapshot(#[from] state::snapshot_format::ReadError),
    /// An entry is beyond this version.
    #[error(transparent)]
    Entry(#[from] codec::UnknownEntry),
}

/// A log that nobody writes.
pub struct OfflineLog {
    /// The location of the log.
    pub path: PathBuf,
    pub(crate) directory: Directory,
}

impl OfflineLog {
    /// Reads the log in the data directory of an agent, or in one below it.
    ///
    /// # Errors
    /// There is none, a server uses it, or it is damaged.
    pub fn read(dir: &Path) -> Result<Self, OfflineError> {
        let places = [dir.to_owned(), dir.join("raft"), dir.join("server/raft")];
        for path in places {
            let identity = files::if_present(path.join("IDENTITY").metadata())
                .map_err(|error| OfflineError::Unreadable(path.clone(), error))?;
            if identity.is_some_and(|found| found.is_file()) {
                return Ok(Self { directory: Directory::read(&path)?, path });
            }
        }
        Err(OfflineError::NoLog(dir.to_owned()))
    }

    /// First index, last index and number of the entries that are still there; none when it is empty.
    #[must_use]
    pub fn range(&self) -> Option<(u64, u64, usize)> {
        let entries = &self.directory.entries;
        Some((entries.first()?.index, entries.last()?.index, entries.len()))
    }

    /// Its entries as JSON, oldest first.
    ///
    /// # Errors
    /// One was written by a newer version.
    pub fn entries(&self) -> impl Iterator<Item = Result<Value, OfflineError>> {
        self.directory.entries.iter().map(|entry| {
            let mut shown = json!({ "Index": entry.index, "Term": entry.term });
            match &entry.content {
                Content::Blank => shown["Type"] = "Noop".into(),
                Content::Part => shown["Type"] = "CommandPart".into(),
                Content::Membership(servers) => {
                    shown["Type"] = "Configuration".into();
                    shown["Servers"] = json!(servers);
                }
                Content::Command(bytes) => {
                    let entry = codec::decode_logged(entry.index, bytes)?;
                    shown["Type"] = "Command".into();
                    shown["Time"] = entry.now.to_string().into();
                    // Ids and names are texts there, so that every command has a form in JSON.
                    shown["Command"] = serde_json::to_value(&entry.command).unwrap_or(Value::Null);
                }
            }
            Ok(shown)
        })
    }

    /// The state after the last entry that is known to be committed, or after an earlier one.
    ///
    /// # Errors
    /// The snapshot or an entry cannot be read.
    pub fn state(&self, last: Option<u64>) -> Result<State, OfflineError> {
        let (mut state, saved) = match self.directory.snapshot() {
            Some((index, mut content)) => (State::read_snapshot(&mut content)?, index),
            None => (State::new(), 0),
        };
        let last = last.or(self.directory.committed).unwrap_or(u64::MAX);
        for entry in self.directory.entries.iter().filter(|entry| entry.index > saved && entry.index <= last)
        {
            match &entry.content {
                Content::Command(bytes) => {
                    state.level = state.level.max(codec::level_of(bytes));
                    state.apply(entry.index, &codec::decode_logged(entry.index, bytes)?);
                }
                Content::Blank | Content::Part | Content::Membership(_) => state.advance(entry.index),
            }
        }
        Ok(state)
    }
}
