//! The wait for a silent client to stop an allocation by itself (`stop_on_client_after`).
//!
//! Its length comes from the allocation's version, or from an earlier one if the client may have missed an update in place. Versions
//! are pruned and purged, so the allocation's follow-up evaluation records such a length: first one that never runs, and once the
//! allocation is lost, the one that ends the wait.

use std::sync::Arc;

use model::link::CALL_LIMIT;
use model::{
    Alloc, ClientStatus, Eval, EvalStatus, Job, JobKind, Nanos, Phase, StopReason, TaskGroup, Timestamp,
};

use super::absence::is_silent;
use crate::State;

/// The time for a client to get the word and act on it. If that takes longer, the replacement waits for its report.
const TIME_TO_TELL: Nanos = Nanos::from_secs(2);

/// The time that poststop tasks get before lost work, which may have succeeded, runs again.
const TIME_FOR_POSTSTOP: Nanos = Nanos::from_mins(5);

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

        let recorded = (may_follow_earlier_version(alloc) && followup.is_delayed_replacement())
            .then(|| followup.delay());
        Some(OwnStopWait { followup, length: self.time_to_own_stop(alloc).max(recorded)? })
    }

    /// Returns the allocations whose replacement an evaluation has delayed, also those that have reported since.
    pub fn allocs_delayed_by<'a>(&'a self, eval: &'a Eval) -> impl Iterator<Item = &'a Arc<Alloc>> {
        let allocs = eval.is_delayed_replacement().then(|| self.allocs_of_job(&eval.job));
        allocs.into_iter().flatten().filter(|alloc| alloc.followup_eval == eval.id)
    }

    /// Returns how long the client of a lost allocation still has to end it; none without `stop_on_client_after`.
    #[must_use]
    pub fn time_left_to_stop(&self, alloc: &Alloc) -> Option<Nanos> {
        if alloc.client != ClientStatus::Lost {
            return None;
        }
        let Some(wait) = self.own_stop_wait(alloc) else { return own_time(alloc).map(|_| Nanos::ZERO) };
        let left = if wait.is_pending() { wait.followup.wait_until.since(self.now) } else { Nanos::ZERO };
        Some(Nanos(left.min(wait.length).0.saturating_sub(TIME_TO_TELL.0).max(0)))
    }

    /// Whether a replacement waits for the report of a client that has just returned.
    #[must_use]
    pub fn expects_report(&self, now: Timestamp, alloc: &Alloc) -> bool {
        alloc.client == ClientStatus::Lost && self.end_of_time_to_report(alloc).is_some_and(|end| now < end)
    }

    /// Returns until when the client of an allocation that was lost may report: for the length of the wait from its return.
    /// After a return that follows the wait only batch work gets that time, for its result, since another job may take the room meanwhile.
    /// Without a wait, such work gets the time of one call and of its stop, within whose delay it may finish, and some for poststop tasks.
    #[must_use]
    pub fn end_of_time_to_report(&self, alloc: &Alloc) -> Option<Timestamp> {
        let returned = || Some(self.node(alloc.node).filter(|node| !is_silent(node))?.status_updated_at);
        let Some(wait) = self.own_stop_wait(alloc) else {
            let group = is_lost_work(alloc).then(|| alloc.task_group())??;
            let has_poststop = group.tasks.iter().any(|task| Phase::of(task) == Phase::Poststop);
            let poststop = if has_poststop { TIME_FOR_POSTSTOP } else { Nanos::ZERO };
            return Some(returned()? + CALL_LIMIT + group.time_to_stop() + poststop);
        };
        let returned = returned()?;
        let is_in_time = wait.is_pending() || returned <= wait.followup.modify_time;
        (is_in_time || alloc.job.kind().is_batch()).then(|| returned + wait.length)
    }

    /// Whether an allocation was lost, and what its client reports later still matters to its replacement.
    #[must_use]
    pub fn heeds_late_report(&self, alloc: &Alloc) -> bool {
        is_lost_work(alloc) || self.own_stop_wait(alloc).is_some()
    }

    /// Returns how long a client may go on running an allocation after its last ping; none without `stop_on_client_after`.
    #[must_use]
    pub fn time_to_own_stop(&self, alloc: &Alloc) -> Option<Nanos> {
        own_time(alloc).max(self.missed_time(alloc))
    }

    /// Returns the time that has to be recorded if an update in place to `group` shortens that of an allocation.
    #[must_use]
    pub fn time_before_shortening(&self, alloc: &Alloc, group: &TaskGroup) -> Option<Nanos> {
        let is_shorter = group.lost_after().is_none() && time_of_group(group) < own_time(alloc);
        if is_shorter { self.time_to_own_stop(alloc) } else { None }
    }

    /// Whether an evaluation is the record of such a time for an allocation that has not ended.
    #[must_use]
    pub fn is_needed_record(&self, eval: &Eval) -> bool {
        eval.records_earlier_time()
            && self
                .allocs_of_job(&eval.job)
                .any(|alloc| alloc.followup_eval == eval.id && !alloc.client_terminal())
    }

    /// Returns the time from before a shortening that the client may have missed. A successful deployment shows that it has not.
    #[must_use]
    pub fn missed_time(&self, alloc: &Alloc) -> Option<Nanos> {
        if !may_follow_earlier_version(alloc) {
            return None;
        }
        let record = self.eval(alloc.followup_eval).filter(|eval| eval.records_earlier_time())?;

        let since = record.job_modify_index..=alloc.job.job_modify_index;
        let was_deployed = |job: &Arc<Job>| {
            job.stable
                && since.contains(&job.job_modify_index)
                && job.group(&alloc.group).is_some_and(|group| group.rolling_update().is_some())
        };
        (!self.job_versions(&record.job).any(was_deployed)).then(|| record.delay())
    }
}

/// Whether it is batch work that was lost, and that nothing succeeds. A gang starts again as a whole.
fn is_lost_work(alloc: &Alloc) -> bool {
    alloc.reason == StopReason::Lost
        && alloc.job.kind() == JobKind::Batch
        && alloc.next.is_none()
        && alloc.gang().is_none()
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
