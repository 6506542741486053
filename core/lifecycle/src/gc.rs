//! Decides which directories of ended allocations a client deletes: the oldest, once there are too many or the
//! disk fills up. A sticky disk that a later allocation awaits is as much in use as that of a running one.
//!
//! Limits: [`ClientGcOptions::at_once`] in one pass.

use std::collections::BTreeMap;

use model::link::{AllocPush, DiskNeed};
use model::{AllocId, ClientGcOptions, Nanos, Uptime};

/// The sticky disks that the servers want kept.
#[derive(Debug, Clone, Default)]
pub struct NeededDisks(Option<BTreeMap<AllocId, DiskNeed>>);

impl NeededDisks {
    /// Takes over what a push says of them.
    pub fn follow(&mut self, push: &AllocPush) {
        if push.complete || push.disks.is_some() {
            self.0 = push.disks.as_ref().map(|disks| disks.iter().copied().collect());
        }
    }

    /// Whether an allocation's directory has to stay. Until a server has said which do, every sticky disk does.
    #[must_use]
    pub fn contains(&self, id: AllocId, is_sticky: bool) -> bool {
        self.0.as_ref().map_or(is_sticky, |disks| disks.contains_key(&id))
    }

    /// Whether a disk has to outlive its allocation, which `push` lacks because the servers were restored from an older snapshot.
    /// Ask before [`Self::follow`].
    #[must_use]
    pub fn is_orphaned_by(&self, push: &AllocPush, id: AllocId, is_sticky: bool) -> bool {
        push.complete && push.report && self.contains(id, is_sticky)
    }

    /// The allocations whose disks another node may still have to fetch.
    pub fn unfetched(&self) -> impl Iterator<Item = AllocId> {
        self.0.iter().flatten().filter(|(_, need)| **need == DiskNeed::Remote).map(|(id, _)| *id)
    }
}

/// An allocation that ended and whose directory is still there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ended {
    /// The allocation.
    pub id: AllocId,
    /// The time at which it ended.
    pub at: Uptime,
}

/// The usage of the disk that holds the allocations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DiskUse {
    /// Percent of the space in use.
    pub disk_percent: u8,
    /// Percent of the inodes in use.
    pub inode_percent: u8,
}

/// The allocations whose directories go now, oldest first. `live` counts those that have not ended.
#[must_use]
pub fn collect(
    now: Uptime,
    options: &ClientGcOptions,
    usage: DiskUse,
    live: usize,
    ended: &[Ended],
) -> Vec<AllocId> {
    let mut oldest = ended.to_vec();
    oldest.sort_unstable_by_key(|entry| (entry.at, entry.id));
    let excess = (live + ended.len()).saturating_sub(options.max_allocs);
    let full = usage.disk_percent >= options.disk_percent || usage.inode_percent >= options.inode_percent;
    let goes = |position: usize, age: Nanos| {
        age > options.max_age || ((full || position < excess) && age >= options.min_age)
    };
    oldest
        .iter()
        .enumerate()
        .filter(|(position, entry)| goes(*position, now.since(entry.at)))
        .map(|(_, entry)| entry.id)
        .take(options.at_once)
        .collect()
}
