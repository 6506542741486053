//! The directory through which an agent runs a process.
//!
//! The process may be older than its agent. So fields are only ever added, and an incompatible file gets another name.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::Counts;

/// Made by the process once it has its ports.
pub(crate) const READY_FILE: &str = "ready";
pub(crate) const COUNTS_FILE: &str = "counts.json";

/// The agent's side. The parent must be private, since the files are readable by the user of the process.
///
/// Every method blocks.
#[derive(Debug, Clone)]
pub struct Directory(PathBuf);

impl Directory {
    /// Names the directory.
    #[must_use]
    pub const fn new(path: PathBuf) -> Self {
        Self(path)
    }

    /// Returns its path, which is the argument of the process.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Makes it, unless it is there.
    pub fn create(&self) -> io::Result<()> {
        fs::create_dir_all(&self.0)?;
        fs::set_permissions(&self.0, fs::Permissions::from_mode(0o755))
    }

    /// Removes what an earlier process has reported, before the next one starts.
    pub fn reset(&self) -> io::Result<()> {
        [READY_FILE, COUNTS_FILE].into_iter().try_for_each(|name| files::remove(&self.0.join(name)))
    }

    /// Whether the process has its ports.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.0.join(READY_FILE).exists()
    }

    /// Returns its counters, as of a second ago.
    #[must_use]
    pub fn counts(&self) -> Option<Counts> {
        self.read(COUNTS_FILE)
    }

    /// Returns a file's content, if it can be read.
    #[must_use]
    pub fn read<T: DeserializeOwned>(&self, name: &str) -> Option<T> {
        parse(&fs::read(self.0.join(name)).ok()?).ok()
    }

    /// Replaces a file.
    pub fn write(&self, name: &str, content: &impl Serialize) -> io::Result<()> {
        let path = self.0.join(name);
        files::write_atomic_unsynced(&path, serde_json::to_vec(content)?, 0o644)?;
        // The agent's umask must not hide it from the process.
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644))
    }
}

/// Reads the content of a file.
pub fn parse<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    Ok(serde_json::from_slice(bytes)?)
}
