//! Silent clients: whether the next allocation waits for a sticky disk on one, or for its own stop, and for how long.

use std::sync::Arc;

use model::link::CALL_LIMIT;
use model::{
    Alloc, ClientStatus, EvalStatus, Job, JobKind, Nanos, Node, NodeStatus, ReconcileRule, TaskGroup,
    Timestamp,
};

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

    /// Whether an allocation may still run on a silent client that has yet to stop it by itself. For a lost one, the wait ends with
    /// its follow-up evaluation and not by the date, which may jump.
    #[must_use]
    pub fn awaits_own_stop(&self, alloc: &Alloc) -> bool {
        let may_run = || match alloc.client {
            ClientStatus::Lost => {
                self.eval(alloc.followup_eval).is_some_and(|eval| eval.status == EvalStatus::Pending)
            }
            ClientStatus::Pending | ClientStatus::Running | ClientStatus::Unknown => {
                self.node(alloc.node).is_none_or(|node| is_silent(node))
            }
            ClientStatus::Complete | ClientStatus::Failed => false,
        };
        // The first test spares most allocations any look-up.
        let may_have_rule =
            alloc.was_updated_in_place() || alloc.task_group().and_then(time_to_own_stop).is_some();
        may_have_rule && may_run() && self.time_to_own_stop(alloc).is_some()
    }

    /// Returns how long a client may go on running an allocation after its last ping; none without `stop_on_client_after`.
    /// The client may have missed the updates in place since its group's last successful deployment, so the longest of their times counts,
    /// unless `lost_after` now decides about the allocation.
    #[must_use]
    pub fn time_to_own_stop(&self, alloc: &Alloc) -> Option<Nanos> {
        let own = alloc.task_group()?;
        let mut longest = time_to_own_stop(own);
        if !alloc.was_updated_in_place() || own.lost_after().is_some() {
            return longest;
        }

        let is_past =
            |job: &&Arc<Job>| job.create_index == alloc.job.create_index && job.version <= alloc.job.version;
        for job in self.job_versions(&alloc.job_key()).rev().filter(is_past) {
            let Some(group) = job.group(&alloc.group) else { break };
            longest = longest.max(time_to_own_stop(group));
            if (job.stable && group.rolling_update().is_some()) || job.job_modify_index <= alloc.create_index
            {
                break;
            }
        }
        longest
    }

    /// Whether [`Self::time_to_own_stop`] comes from an earlier version than the allocation's.
    #[must_use]
    pub fn may_have_missed_shorter_time(&self, alloc: &Alloc) -> bool {
        self.time_to_own_stop(alloc) > alloc.task_group().and_then(time_to_own_stop)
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

fn time_to_own_stop(group: &TaskGroup) -> Option<Nanos> {
    let span = group.stop_on_client_after()?;
    Some(Nanos(CALL_LIMIT.0.saturating_add(span.0).saturating_add(group.time_to_stop().0)))
}

const fn is_silent(node: &Node) -> bool {
    matches!(node.status, NodeStatus::Disconnected | NodeStatus::Down)
}
