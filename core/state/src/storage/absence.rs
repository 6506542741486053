//! Silent clients: whether the next allocation waits for a sticky disk on one, and for how long.

use model::{Alloc, ClientStatus, JobKind, Nanos, Node, NodeStatus, ReconcileRule, TaskGroup, Timestamp};

use super::lineage::has_started;
use crate::State;
use crate::availability::was_unknown;

/// The servers' view of a disk that its heir cannot reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskOutlook {
    /// Its node counts as ready, so it should arrive.
    Expected,
    /// Its node is silent, and within its grace or awaited by `disconnect`. The servers end that wait.
    Awaited,
    /// The heir has to do without it.
    GivenUp,
}

impl State {
    /// Returns the outlook for the disk of one of an heir's predecessors. One that has not started may have taken the disk over
    /// without reporting it, and so is awaited for as long as the last known holder is.
    #[must_use]
    pub fn disk_outlook(&self, now: Timestamp, predecessor: &Alloc) -> DiskOutlook {
        let is_awaited =
            || self.lineage(predecessor.id).last().is_some_and(|holder| self.awaits_disk_of(now, holder));
        match self.node(predecessor.node) {
            Some(node) if !is_silent(node) => DiskOutlook::Expected,
            Some(node) if node.awaited || is_awaited() || self.awaits_own_stop(predecessor) => {
                DiskOutlook::Awaited
            }
            Some(_) | None => DiskOutlook::GivenUp,
        }
    }

    /// Whether a service waits for a sticky disk whose client fell silent between two allocations, so that none can come back with it.
    #[must_use]
    pub fn awaits_disk_of(&self, now: Timestamp, holder: &Alloc) -> bool {
        self.node(holder.node).is_some_and(|node| is_silent(node))
            && self.end_of_wait_for_disk(holder).is_some_and(|end| now < end)
    }

    /// Returns the end of that wait: the end of `lost_after` while the client is silent, and otherwise the time of its last return.
    /// There is none if an allocation has been unknown on that node and was not heard of again, since the wait was that one's.
    #[must_use]
    pub fn end_of_wait_for_disk(&self, holder: &Alloc) -> Option<Timestamp> {
        let disk = holder.sticky_disk().filter(|_| holder.is_terminal() && has_started(holder))?;
        let node = self.node(holder.node).filter(|node| disk.migrate || node.eligible)?;
        let job = self.job(&holder.job_key()).filter(|job| job.kind() == JobKind::Service)?;
        let span = longest_wait_for_disk(job.group(&holder.group)?)?;

        let has_waited = |alloc: &Alloc| {
            let is_presumed = matches!(alloc.client, ClientStatus::Unknown | ClientStatus::Lost);
            alloc.node == holder.node && is_presumed && was_unknown(alloc).is_some()
        };
        if has_waited(holder) || self.unstarted_successors(holder).any(|heir| has_waited(heir)) {
            return None;
        }
        Some(if is_silent(node) { node.status_updated_at + span } else { node.status_updated_at })
    }
}

/// Returns how long a group waits for a disk between two allocations; none if it accepts a replacement in its original's place.
#[must_use]
pub fn longest_wait_for_disk(group: &TaskGroup) -> Option<Nanos> {
    let disconnect = group.disconnect.as_ref()?;
    let insists = disconnect.replace == Some(false) || disconnect.reconcile == ReconcileRule::KeepOriginal;
    disconnect.lost_after.filter(|_| insists)
}

pub(super) const fn is_silent(node: &Node) -> bool {
    matches!(node.status, NodeStatus::Disconnected | NodeStatus::Down)
}
