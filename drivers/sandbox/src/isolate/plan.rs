//! The plan of a task's isolation.

use std::io;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::CapabilitySet;

/// The world of one task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    /// Directory of the host that becomes `/`: writable, without devices and set-user-id programs.
    pub root: String,
    /// The host paths that are mounted in it, in order.
    pub binds: Vec<Bind>,
    /// Files below `/dev` of the host that it has besides the usual ones.
    pub devices: Vec<String>,
    /// Paths in it that are hidden behind something empty; those that do not exist are skipped.
    pub hidden: Vec<String>,
    /// Processes that it sees.
    pub pid: Share,
    /// System V IPC and message queues that it sees.
    pub ipc: Share,
    /// Its capabilities.
    pub rights: Rights,
    /// Whether the root is moved over the old one instead of taking its place: for hosts that run from a ramfs, on
    /// which `pivot_root` does not work.
    pub no_pivot_root: bool,
}

/// Something of the host within a task's root.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bind {
    /// Absolute path on the host: a directory or a file. Links are followed.
    pub source: String,
    /// Path within the root.
    pub target: String,
    /// Whether the task may only read it.
    pub read_only: bool,
    /// The propagation of later mounts below it.
    pub spread: Spread,
    /// Whether the root's own files at the target stay visible, among those of the source. For read-only binds.
    pub merge: bool,
}

/// The propagation of mounts that are made later below a bind mount.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Spread {
    /// Only where they are made.
    #[default]
    Nowhere,
    /// Those of the host also in the task.
    Inwards,
    /// On both sides, as far as the host shares the mount.
    BothWays,
}

/// Whether a task shares something with the host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Share {
    /// It has its own.
    Private,
    /// It has the host's.
    Host,
}

/// The capabilities of a task's processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rights {
    /// The bounding set; root has all of them.
    pub most: CapabilitySet,
    /// The capabilities that a task starts with when it does not run as root. They need not be in the bounding set.
    pub ambient: CapabilitySet,
}

/// An error from preparing a task's sandbox.
#[derive(Debug, thiserror::Error)]
pub enum PrepareError {
    /// A path cannot be used within a root.
    #[error("path {0:?} must be relative to the task's root and stay in it")]
    Path(String),
    /// A place for a mount.
    #[error("cannot make the mount point {target} in {root}", root = root.display())]
    MountPoint {
        /// The directory of the host that was to hold it.
        root: PathBuf,
        /// The path in the task's root.
        target: String,
        /// The system's answer.
        source: io::Error,
    },
    /// A mount.
    #[error("cannot mount {what}")]
    Mount {
        /// A path of the host or a file system.
        what: String,
        /// The system's answer.
        source: io::Error,
    },
}
