//! Sticky disks of a group whose allocations ended before a replacement could be placed.
//!
//! That happens when a client shuts down with its tasks, or when no node has room at the time. Limits: a disk is found
//! until its allocation is garbage collected.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, ClientStatus, DesiredStatus, EphemeralDisk, StopReason, TaskGroup};

use super::outcome::PendingPlacement;
use super::scope::Scope;

/// The allocations of a group whose disks nobody has taken over, by index.
#[derive(Default)]
pub(crate) struct UnclaimedDisks(BTreeMap<u32, Arc<Alloc>>);

impl UnclaimedDisks {
    pub(crate) fn find(scope: &Scope<'_>, group: Option<&TaskGroup>, allocs: &[Arc<Alloc>]) -> Self {
        let disk = group.and_then(|group| group.ephemeral_disk.as_ref());
        if !disk.is_some_and(EphemeralDisk::is_sticky) {
            return Self::default();
        }

        let mut newest: BTreeMap<u32, Arc<Alloc>> = BTreeMap::new();
        for alloc in allocs.iter().filter(|alloc| alloc.job.create_index == scope.job.create_index) {
            if newest.get(&alloc.index).is_none_or(|other| other.create_index < alloc.create_index) {
                newest.insert(alloc.index, Arc::clone(alloc));
            }
        }
        newest.retain(|_, alloc| alloc.next.is_none() && was_interrupted(alloc));
        if scope.batch {
            // Only the same work continues with what a lost attempt left.
            newest.retain(|_, alloc| alloc.reason == StopReason::Lost && scope.is_current(alloc));
        }
        Self(newest)
    }

    /// Makes each of them the predecessor of the new placement with its index.
    pub(crate) fn assign(mut self, placements: &mut [PendingPlacement]) {
        for placement in placements {
            if placement.previous.is_none() && !placement.canary {
                placement.previous = self.0.remove(&placement.index);
            }
        }
    }
}

/// Whether an allocation was ended although its job still wanted it.
fn was_interrupted(alloc: &Alloc) -> bool {
    match alloc.desired {
        DesiredStatus::Run => alloc.client == ClientStatus::Complete,
        DesiredStatus::Stop => matches!(alloc.reason, StopReason::Migrating | StopReason::Lost),
        DesiredStatus::Evict => true,
    }
}
