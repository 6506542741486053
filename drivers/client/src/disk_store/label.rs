//! The label of a sticky disk in a dev cluster: a file in its allocation's directory that says whose it is.

use std::io;

use model::Timestamp;
use serde::{Deserialize, Serialize};

use crate::alloc_dir::{AllocPaths, read_marker};

const FILE: &str = ".disk";

/// The instance of a group that a disk belongs to, whichever allocation runs it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct DiskOwner {
    /// The job's region.
    pub region: String,
    /// The job's namespace.
    pub namespace: String,
    /// The job's ID.
    pub job: String,
    /// The group's name.
    pub group: String,
    /// The number in the allocation's name.
    pub index: u32,
    /// The node's name, for a system job: its instances all have the same number.
    pub node: Option<String>,
}

/// The owner of a disk, and facts about the allocation that holds it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskLabel {
    /// The instance that it belongs to.
    pub owner: DiskOwner,
    /// The time at which the allocation was created.
    pub created: Timestamp,
    /// Whether the allocation is a canary that was not promoted.
    pub canary: bool,
    /// Whether the allocation's tasks may still write to it.
    pub in_use: bool,
}

impl DiskLabel {
    pub(super) fn read(paths: &AllocPaths) -> io::Result<Option<Self>> {
        let path = paths.root.join(FILE);
        // The parser's message would quote the file.
        let invalid = || io::Error::new(io::ErrorKind::InvalidData, "not a disk label");
        match read_marker(paths, FILE)
            .and_then(|text| serde_json::from_str::<Self>(&text).map_err(|_| invalid()))
        {
            Ok(label) => Ok(Some(label)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(io::Error::new(error.kind(), format!("{}: {error}", path.display()))),
        }
    }

    pub(super) fn write(&self, paths: &AllocPaths) -> io::Result<()> {
        files::write_atomic(&paths.root.join(FILE), serde_json::to_vec(self)?, 0o600)
    }
}
