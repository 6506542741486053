//! The wait for a silent client to stop an allocation by itself (`stop_on_client_after`).
//!
//! Its length comes from the job's versions. Once the allocation is lost, its follow-up evaluation records that length and ends the wait.

use std::sync::Arc;

use model::link::CALL_LIMIT;
use model::{Alloc, ClientStatus, Eval, EvalStatus, Job, Nanos, StopReason, TaskGroup};

use super::absence::is_silent;
use crate::State;

/// The wait for an allocation that was lost.
#[derive(Clone, Copy, Debug)]
pub struct OwnStopWait<'a> {
    /// The evaluation that ends it.
    pub followup: &'a Eval,
    /// Its whole length.
    pub length: Nanos,
}

impl OwnStopWait<'_> {
    /// Whether it has yet to end by itself. Its evaluation decides that and not the date, which may jump.
    #[must_use]
    pub fn is_pending(&self) -> bool {
        self.followup.status == EvalStatus::Pending
    }
}

impl State {
    /// Whether an allocation may still run on a silent client that has yet to stop it by itself.
    #[must_use]
    pub fn awaits_own_stop(&self, alloc: &Alloc) -> bool {
        match alloc.client {
            ClientStatus::Lost => self.own_stop_wait(alloc).is_some_and(|wait| wait.is_pending()),
            ClientStatus::Pending | ClientStatus::Running | ClientStatus::Unknown => {
                // The first test spares most allocations any look-up.
                (alloc.was_updated_in_place() || own_time(alloc).is_some())
                    && self.node(alloc.node).is_none_or(|node| is_silent(node))
                    && self.time_to_own_stop(alloc).is_some()
            }
            ClientStatus::Complete | ClientStatus::Failed => false,
        }
    }

    /// Whether an allocation has not ended, and would be awaited if its client turned out to be silent.
    #[must_use]
    pub fn may_be_cut_off(&self, alloc: &Alloc) -> bool {
        !alloc.client_terminal() && self.time_to_own_stop(alloc).is_some()
    }

    /// Returns the wait that began when an allocation was lost, even if it is over or the client has reported since.
    #[must_use]
    pub fn own_stop_wait(&self, alloc: &Alloc) -> Option<OwnStopWait<'_>> {
        if alloc.client != ClientStatus::Lost && alloc.reason != StopReason::Lost {
            return None;
        }
        let followup = self.eval(alloc.followup_eval)?;

        // The version that the length came from may have been pruned or purged since.
        let recorded = (may_follow_earlier_version(alloc) && followup.is_delayed_replacement())
            .then(|| followup.wait_until.since(followup.create_time));
        Some(OwnStopWait { followup, length: self.time_to_own_stop(alloc).max(recorded)? })
    }

    /// Returns the lost allocations whose replacement an evaluation has delayed.
    pub fn allocs_delayed_by<'a>(&'a self, eval: &'a Eval) -> impl Iterator<Item = &'a Arc<Alloc>> {
        let allocs = eval.is_delayed_replacement().then(|| self.allocs_of_job(&eval.job));
        let is_its =
            |alloc: &&Arc<Alloc>| alloc.followup_eval == eval.id && alloc.client == ClientStatus::Lost;
        allocs.into_iter().flatten().filter(is_its)
    }

    /// Returns how long a client may go on running an allocation after its last ping; none without `stop_on_client_after`.
    /// The client may have missed the updates in place since its group's last successful deployment, so the longest of their times counts.
    #[must_use]
    pub fn time_to_own_stop(&self, alloc: &Alloc) -> Option<Nanos> {
        let mut longest = own_time(alloc);
        if !may_follow_earlier_version(alloc) {
            return longest;
        }

        let is_past =
            |job: &&Arc<Job>| job.create_index == alloc.job.create_index && job.version <= alloc.job.version;
        for job in self.job_versions(&alloc.job_key()).rev().filter(is_past) {
            let Some(group) = job.group(&alloc.group) else { break };
            longest = longest.max(time_of_group(group));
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
        self.time_to_own_stop(alloc) > own_time(alloc)
    }
}

/// Whether the rules of an earlier version may count for an allocation. They do not once `lost_after` decides about it.
fn may_follow_earlier_version(alloc: &Alloc) -> bool {
    alloc.was_updated_in_place() && alloc.task_group().is_some_and(|group| group.lost_after().is_none())
}

fn own_time(alloc: &Alloc) -> Option<Nanos> {
    time_of_group(alloc.task_group()?)
}

fn time_of_group(group: &TaskGroup) -> Option<Nanos> {
    let span = group.stop_on_client_after()?;
    Some(Nanos(CALL_LIMIT.0.saturating_add(span.0).saturating_add(group.time_to_stop().0)))
}
