//! Decides which directories of ended allocations a client deletes: the oldest, once there are too many or the
//! disk fills up.
//!
//! Limits: [`ClientGcOptions::at_once`] in one pass.

use model::{AllocId, ClientGcOptions, Nanos, Timestamp};

/// An allocation that ended and whose directory is still there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ended {
    /// The allocation.
    pub id: AllocId,
    /// The time at which it ended.
    pub at: Timestamp,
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
    now: Timestamp,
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
