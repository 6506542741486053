//! Records of containers: one file per task, written before the container exists.
//!
//! A later agent finds the container by it, goes on with the output where the last one stopped, and removes what nobody
//! wants any more. At most 64 KiB; replaced as a whole, so that it is never half written.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use driver::{LogConfig, TaskId};
use executor::Collector;
use serde::{Deserialize, Serialize};

use crate::position::Positions;

const MAX_BYTES: u64 = 64 << 10;
const EXTENSION: &str = "json";

/// A container of ours.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Record {
    pub(crate) task: TaskId,
    /// The endpoint of its daemon.
    pub(crate) endpoint: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) tls: Option<crate::address::TlsFiles>,
    /// Its id; its name while it is being made.
    pub(crate) container: String,
    /// Id of its image.
    pub(crate) image: String,
    /// The signal that the container itself was told to stop by.
    pub(crate) stop_signal: Option<i32>,
    /// The files for its output; `None` leaves the output with the daemon.
    pub(crate) logs: Option<LogFiles>,
    /// The positions up to which its output has been copied to the files.
    pub(crate) positions: Positions,
    /// The process that writes its log files, where they are not copied from the daemon's log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) collector: Option<Collector>,
    /// The files of its allocation that are mounted into it one by one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) mounted_files: Vec<PathBuf>,
    /// The boot of the host in which it was started; none for a remote daemon.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) boot: Option<String>,
    /// Whether it was started without a list of cores.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) shares_cores: bool,
    /// Whether its daemon had `live-restore` at its start. Versions before 0.4 did not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) live_restore: Option<bool>,
}

/// The log files of a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LogFiles {
    pub(crate) dir: PathBuf,
    pub(crate) max_files: u32,
    pub(crate) max_bytes: u64,
}

impl LogFiles {
    /// Returns the files of a task; `None` when its output is thrown away.
    pub(crate) fn of(logs: &LogConfig) -> Option<Self> {
        (!logs.disabled).then(|| Self {
            dir: logs.dir.clone(),
            max_files: logs.max_files,
            max_bytes: logs.max_bytes(),
        })
    }
}

/// The records of one agent.
#[derive(Clone, Debug)]
pub(crate) struct Records {
    dir: PathBuf,
}

impl Records {
    pub(crate) fn new(dir: PathBuf) -> Self {
        Self { dir }
    }

    /// Returns the directory: it names the agent, since no two share one.
    pub(crate) fn dir(&self) -> &Path {
        &self.dir
    }

    /// Writes a record in place of an earlier one, and waits for the disk. Needs the multi-threaded runtime.
    pub(crate) fn put(&self, record: &Record) -> io::Result<()> {
        // With `spawn_blocking` the write could outlive a cancelled caller, and bring back a removed record.
        tokio::task::block_in_place(|| {
            fs::create_dir_all(&self.dir)?;
            files::write_atomic(&self.path(&record.task), serde_json::to_vec(record)?, 0o600)
        })
    }

    /// Saves new log positions without waiting for the disk, which would throttle the output. The log files are not
    /// synced either, and by now the task's handle has a copy of the rest.
    pub(crate) fn checkpoint(&self, record: &Record) -> io::Result<()> {
        files::write_atomic_unsynced(&self.path(&record.task), serde_json::to_vec(record)?, 0o600)
    }

    /// Returns the record of a task; `None` if it is missing or damaged.
    pub(crate) fn get(&self, task: &TaskId) -> io::Result<Option<Record>> {
        read(&self.path(task))
    }

    /// Returns every readable record.
    pub(crate) fn all(&self) -> files::Listing<Record> {
        files::read_all(&self.dir, EXTENSION, read)
    }

    /// Removes a record; a missing one is fine.
    pub(crate) fn remove(&self, task: &TaskId) -> io::Result<()> {
        files::remove(&self.path(task))
    }

    fn path(&self, task: &TaskId) -> PathBuf {
        self.dir.join(format!("{}.{EXTENSION}", task.plain_name()))
    }
}

fn read(path: &Path) -> io::Result<Option<Record>> {
    let load = || (fs::metadata(path)?.len() <= MAX_BYTES).then(|| fs::read(path)).transpose();
    let json = files::if_present(files::retry_read(load))?.flatten();
    Ok(json.and_then(|json| serde_json::from_slice(&json).ok()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unreadable_record_is_not_a_missing_one() {
        let dir = tempfile::tempdir().expect("directory");
        assert_eq!(read(&dir.path().join("missing")).expect("absent"), None);
        read(dir.path()).expect_err("unreadable");
    }
}
