//! Owners of directories: a record for each running dev cluster, so that the next start can sweep what a killed one
//! left.
//!
//! A record says pid and start time of the process, so that a pid that was reused is not taken for its owner.
//! The POSIX back end knows no start times: there the owner holds a lock on its record.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};

use rustix::process::{Pid, Signal, geteuid, kill_process};
use serde::{Deserialize, Serialize};

use super::folder;

/// Longest record in bytes.
const MAX_RECORD: u64 = 64 << 10;
/// Records looked at in one start.
const MAX_RECORDS: usize = 256;
/// The time to wait for stranded executors, each of which kills its task after the `kill_timeout`.
const STOP_TIMEOUT: Duration = Duration::from_secs(35);
const STOP_POLL: Duration = Duration::from_millis(50);

/// A record of the resources that one dev cluster owns.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// Its process.
    pub pid: u32,
    /// The start time of that process, in clock ticks since boot.
    pub start_time: u64,
    /// Its directory.
    pub dir: PathBuf,
    /// Whether the directory outlives it.
    pub persist: bool,
    /// Port of its first server's HTTP API.
    #[serde(default)]
    pub http_port: u16,
    /// Parents of its control groups.
    pub cgroups: Vec<String>,
    /// State and allocation directories of its clients.
    pub clients: Vec<(PathBuf, PathBuf)>,
    /// The folder that holds this record.
    #[serde(skip)]
    pub(super) folder: PathBuf,
}

impl Record {
    /// Whether the process that wrote it still runs.
    pub fn is_alive(&self) -> bool {
        if os::IS_LINUX {
            return start_time(self.pid) == Some(self.start_time);
        }
        // In doubt it lives: what a dead one has left is deleted.
        File::open(self.path()).map_or_else(
            |error| error.kind() != io::ErrorKind::NotFound,
            |record| record.try_lock_shared().is_err(),
        )
    }

    /// Whether its process is in the network namespace of this one.
    pub fn shares_network(&self) -> bool {
        !os::IS_LINUX
            || fs::read_link(format!("/proc/{}/ns/net", self.pid)).ok()
                == fs::read_link("/proc/self/ns/net").ok()
    }

    /// Whether this is its directory, which may have been deleted.
    pub(super) fn is_in(&self, dir: &Path) -> bool {
        let resolve = |dir: &Path| dir.canonicalize().or_else(|_| std::path::absolute(dir)).ok();
        resolve(dir) == resolve(&self.dir)
    }

    /// Returns the path of this process's record.
    pub fn path(&self) -> PathBuf {
        self.folder.join(format!("{}.json", self.pid))
    }

    /// Returns the socket that receives orders from other terminals.
    pub fn socket(&self) -> PathBuf {
        self.folder.join(format!("{}.sock", self.pid))
    }

    /// Returns the file that takes the output of a cluster in the background.
    pub fn log(&self) -> PathBuf {
        self.folder.join(format!("{}.log", self.pid))
    }

    /// Returns the address of its HTTP API, with the scheme.
    pub fn http_address(&self) -> String {
        format!("http://127.0.0.1:{}", self.http_port)
    }

    /// Returns its executors whose state has been deleted, so that no client can reach them. Without `/proc` it finds none.
    pub(super) fn stranded_executors(&self) -> Vec<Pid> {
        let stranded = |process: fs::DirEntry| {
            let pid = Pid::from_raw(process.file_name().to_str()?.parse().ok()?)?;
            let command = fs::read_to_string(process.path().join("cmdline")).ok()?;
            let state_dir = command.strip_prefix("nomadctl\0executor\0")?.trim_end_matches('\0');
            self.clients.iter().find(|(client, _)| Path::new(state_dir).starts_with(client))?;

            // It holds the directory open. One that was only moved is taken over in its new place.
            let deleted = PathBuf::from(format!("{state_dir} (deleted)"));
            let mut open = fs::read_dir(process.path().join("fd")).ok()?.flatten();
            open.any(|file| fs::read_link(file.path()).is_ok_and(|target| target == deleted)).then_some(pid)
        };
        fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(stranded).collect()
    }

    /// Has its stranded executors stop their tasks, and waits for that.
    pub(super) async fn end_stranded_executors(&self) {
        for executor in self.stranded_executors() {
            // It may have ended just now.
            let _ = kill_process(executor, Signal::TERM);
        }
        let deadline = Instant::now() + STOP_TIMEOUT;
        while !self.stranded_executors().is_empty() && Instant::now() < deadline {
            tokio::time::sleep(STOP_POLL).await;
        }
    }

    /// Writes the record.
    pub fn save(&self) -> io::Result<()> {
        let text = serde_json::to_vec_pretty(self).map_err(io::Error::other)?;
        if !os::IS_LINUX && !self.is_alive() {
            let record = File::create(self.path())?;
            record.lock()?;
            // It is released when the process ends.
            std::mem::forget(record);
        }
        fs::write(self.path(), text)
    }
}

/// The records of clusters whose process is gone.
pub fn orphans() -> Vec<Record> {
    records().into_iter().filter(|record| !record.is_alive()).collect()
}

/// The records of clusters that run.
pub(crate) fn running() -> Vec<Record> {
    records().into_iter().filter(Record::is_alive).collect()
}

fn records() -> Vec<Record> {
    let folders = folder::existing(geteuid().as_raw(), &os::fs::lasting_temp_dir());
    let files = folders.iter().flat_map(fs::read_dir).flatten().flatten().map(|entry| entry.path());
    let records = files.filter(|path| path.extension().is_some_and(|extension| extension == "json"));
    records.take(MAX_RECORDS).filter_map(|path| read(&path)).collect()
}

fn read(path: &Path) -> Option<Record> {
    let found = fs::metadata(path).ok()?;
    if !found.is_file() || found.len() > MAX_RECORD {
        return None;
    }
    let record = serde_json::from_slice(&fs::read(path).ok()?).ok()?;
    Some(Record { folder: path.parent()?.to_owned(), ..record })
}

/// Returns the start time of a process, in clock ticks since boot; none if it is gone.
pub fn start_time(pid: u32) -> Option<u64> {
    if !os::IS_LINUX {
        return None;
    }
    let stat = os::proc_stat::read(pid.try_into().ok()?).ok()?;
    // The first thread is a zombie while others are still ending, and until then the process holds its locks.
    let has_threads = || fs::read_dir(format!("/proc/{pid}/task")).is_ok_and(|threads| threads.count() > 1);
    (!stat.is_zombie() || has_threads()).then_some(stat.start_ticks)
}
