//! The record of a task: one file, written before the plugin hears of the task and removed after it has forgotten it.

use std::fs;
use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use driver::{ExitResult, TaskId};
use executor::Collector;
use sandbox::cgroup::{Group, GroupName, Hierarchies};
use serde::{Deserialize, Serialize};
use text::with_causes;

const EXTENSION: &str = "task";
/// The time to wait for the killed processes of a cgroup to exit.
const KILL: Duration = Duration::from_secs(10);

/// One run of a task.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Record {
    pub(crate) task: TaskId,
    /// The id that the plugin knows this run by.
    pub(crate) run: String,
    /// The driver's name and encoded capabilities, for an agent whose plugin does not come up.
    pub(crate) driver: String,
    pub(crate) capabilities: Vec<u8>,
    pub(crate) started_ns: u64,
    /// The plugin's handle; `None` until the task has started.
    pub(crate) handle: Option<Vec<u8>>,
    pub(crate) address: Option<IpAddr>,
    pub(crate) cgroup: Option<String>,
    pub(crate) collector: Option<Collector>,
    pub(crate) dynamic_user: Option<u32>,
    pub(crate) stop: Option<Stop>,
    pub(crate) exit: Option<ExitResult>,
    /// The client is done with the task, but the plugin has yet to destroy it.
    pub(crate) discarded: bool,
}

/// A request to stop, which is repeated to every new process of the plugin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Stop {
    pub(crate) signal: String,
    pub(crate) deadline_ns: u64,
}

impl Record {
    pub(crate) fn path(dir: &Path, task: &TaskId) -> PathBuf {
        dir.join(format!("{}.{EXTENSION}", task.plain_name()))
    }

    pub(crate) fn get(dir: &Path, task: &TaskId) -> io::Result<Option<Self>> {
        Self::read(&Self::path(dir, task))
    }

    /// Returns the readable records. The others stay on disk, and keep their tasks from starting a second time.
    pub(crate) fn all(dir: &Path) -> Vec<Self> {
        let listing = files::read_all(dir, EXTENSION, Self::read);
        if let Some(error) = listing.error {
            tracing::warn!(dir = %dir.display(), %error, "cannot read all records of a plugin's tasks");
        }
        listing.found
    }

    fn read(path: &Path) -> io::Result<Option<Self>> {
        let json = files::if_present(files::retry_read(|| fs::read(path)))?;
        let damaged = |error| {
            let message =
                format!("{} is damaged ({error}); remove it once the task has ended", path.display());
            io::Error::new(io::ErrorKind::InvalidData, message)
        };
        json.map(|json| serde_json::from_slice(&json).map_err(damaged)).transpose()
    }

    /// Writes the record and waits for the disk. Async callers need the multi-threaded runtime.
    pub(crate) fn save(&self, dir: &Path) -> io::Result<()> {
        let json = serde_json::to_vec(self)?;
        // With `spawn_blocking` the write could outlive a cancelled caller, and bring back a removed record.
        tokio::task::block_in_place(|| files::write_atomic(&Self::path(dir, &self.task), json, 0o600))
    }

    /// Saves a change that must take effect even if the disk is full.
    pub(crate) fn update(&self, dir: &Path) {
        if let Err(error) = self.save(dir) {
            tracing::warn!(task = %self.task, %error, "cannot update the record of a task");
        }
    }

    /// Kills what is in the task's cgroup, removes it, and finishes the logs. Blocks.
    pub(crate) fn release(&self) {
        let open = |name| Group::open(&Hierarchies::detect().ok()?, &GroupName::new(name).ok()?).ok();
        if let Some(Err(error)) = self.cgroup.as_deref().and_then(open).map(|group| group.destroy(KILL)) {
            tracing::warn!(task = %self.task, error = with_causes(&error), "cannot remove the cgroup of a task");
        }
        self.finish_logs();
    }

    /// Waits until all output is in the log files. Blocks.
    pub(crate) fn finish_logs(&self) {
        self.collector.iter().for_each(Collector::finish);
    }

    /// Runs one of the blocking methods.
    pub(crate) async fn unblock(&self, work: fn(&Self)) {
        let record = self.clone();
        // Fails only when the runtime shuts down.
        let _ = tokio::task::spawn_blocking(move || work(&record)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damaged_record_is_not_a_missing_one() {
        let dir = tempfile::tempdir().expect("directory");
        let path = dir.path().join("web.task");
        assert!(Record::read(&path).expect("absent").is_none());

        fs::write(&path, "{\"task\":").expect("written");
        let error = Record::read(&path).expect_err("damaged").to_string();
        assert!(error.contains("web.task is damaged"), "{error}");
    }
}
