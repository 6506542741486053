//! The disks and volumes of all hosts, with what tasks have written to them.

use std::collections::BTreeMap;

use model::{AllocId, NodeId};

/// A directory that a task can write to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Place {
    Disk(NodeId, AllocId),
    HostVolume(NodeId, String),
    CsiVolume(String),
}

impl Place {
    pub(super) const fn node(&self) -> Option<NodeId> {
        match self {
            Self::Disk(node, _) | Self::HostVolume(node, _) => Some(*node),
            Self::CsiVolume(_) => None,
        }
    }
}

/// A database, to which each write appends a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Data {
    /// The allocation that found its directory empty.
    pub(super) creator: AllocId,
    pub(super) rows: u64,
}

impl Data {
    pub(super) const fn new(creator: AllocId) -> Self {
        Self { creator, rows: 0 }
    }

    pub(super) fn contains(self, earlier: Self) -> bool {
        self.creator == earlier.creator && self.rows >= earlier.rows
    }
}

/// A disk has no entry before it has reached its allocation, and after it was passed on or deleted.
pub(super) type Storage = BTreeMap<Place, Data>;
