//! Owners of directories: a record for each running dev cluster, so that the next start can sweep what a killed one
//! left.
//!
//! A record says pid and start time of the process, so that a pid that was reused is not taken for its owner.

use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::{fs, io};

use rustix::process::geteuid;
use serde::{Deserialize, Serialize};

/// Longest record in bytes.
const MAX_RECORD: u64 = 64 << 10;
/// Records looked at in one start.
const MAX_RECORDS: usize = 256;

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
}

impl Record {
    /// Whether the process that wrote it still runs.
    pub(crate) fn is_alive(&self) -> bool {
        start_time(self.pid) == Some(self.start_time)
    }

    /// Whether its process is in the network namespace of this one.
    pub(crate) fn shares_network(&self) -> bool {
        fs::read_link(format!("/proc/{}/ns/net", self.pid)).ok() == fs::read_link("/proc/self/ns/net").ok()
    }

    /// Returns the path of this process's record.
    pub fn path(&self) -> PathBuf {
        folder().join(format!("{}.json", self.pid))
    }

    /// Returns the socket that receives orders from other terminals.
    pub fn socket(&self) -> PathBuf {
        folder().join(format!("{}.sock", self.pid))
    }

    /// Writes the record.
    pub fn save(&self) -> io::Result<()> {
        let folder = folder();
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&folder)?;
        if owner_of(&folder) != Some(geteuid().as_raw()) {
            return Err(io::Error::other("its directory belongs to another user"));
        }

        let text = serde_json::to_vec_pretty(self).map_err(io::Error::other)?;
        fs::write(self.path(), text)
    }
}

/// Returns the folder that holds this user's records.
fn folder() -> PathBuf {
    folder_of(geteuid().as_raw(), &std::env::temp_dir())
}

/// The first user gets the plain name, under which earlier releases also look.
fn folder_of(uid: u32, temp_dir: &Path) -> PathBuf {
    let plain = temp_dir.join("nomadctl-dev");
    if owner_of(&plain).is_none_or(|owner| owner == uid) {
        plain
    } else {
        temp_dir.join(format!("nomadctl-dev-user-{uid}"))
    }
}

fn owner_of(path: &Path) -> Option<u32> {
    path.symlink_metadata().ok().map(|metadata| metadata.uid())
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
    records_of(geteuid().as_raw(), &folder())
}

/// A record names directories to delete, so a folder of another user is not trusted.
fn records_of(uid: u32, folder: &Path) -> Vec<Record> {
    if owner_of(folder) != Some(uid) {
        return Vec::new();
    }

    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.take(MAX_RECORDS).filter_map(|entry| read(&entry.path())).collect()
}

fn read(path: &Path) -> Option<Record> {
    let found = fs::metadata(path).ok()?;
    if !found.is_file() || found.len() > MAX_RECORD {
        return None;
    }
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

/// Returns the start time of a process, in clock ticks since boot; none if it is gone.
pub fn start_time(pid: u32) -> Option<u64> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The name may hold spaces and parentheses: fields are counted from its end.
    let (_, rest) = stat.rsplit_once(") ")?;
    let mut fields = rest.split_whitespace();
    if fields.next() == Some("Z") {
        return None;
    }
    fields.nth(18)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn users_share_neither_the_folder_nor_its_records() {
        let temp_dir = tempfile::tempdir().unwrap();
        let (user, other_user) = (geteuid().as_raw(), geteuid().as_raw() + 1);
        let folder = folder_of(user, temp_dir.path());
        let record = r#"{"pid":1,"start_time":0,"dir":"data","persist":false,"cgroups":[],"clients":[]}"#;
        fs::create_dir(&folder).unwrap();
        fs::write(folder.join("1.json"), record).unwrap();

        assert_eq!(folder_of(user, temp_dir.path()), folder);
        assert_eq!(records_of(user, &folder).len(), 1);

        assert_ne!(folder_of(other_user, temp_dir.path()), folder);
        assert!(records_of(other_user, &folder).is_empty());
    }
}
