//! Disks without `migrate` that instances have left on other nodes during an unfinished update.
//!
//! ```text
//!  node 1   stable version ─┐        ┌─▶ the revert takes the earlier disk over
//!  node 2                   └─▶ new version, started empty
//! ```
//!
//! An instance has one until a later version is stable, or it has run elsewhere for [`SETTLING_TIME`].
//! Limits: [`MAX_CHAIN`] allocations in a row.

use std::iter::successors;
use std::sync::Arc;

use model::{Alloc, Job, JobKind, Nanos, TaskGroup};

use super::lineage::{MAX_CHAIN, has_started, states_before_stop};
use crate::State;
use crate::reschedule::ended_at;

/// The running time after which a new disk is worth more than the one before.
const SETTLING_TIME: Nanos = Nanos::from_mins(24 * 60);
/// The time within which the scheduler knows that an allocation has started.
const REPORT_DELAY: Nanos = Nanos::from_secs(30);

/// The disk that an instance may go back to.
#[derive(Debug, Clone)]
pub struct EarlierDisk<'a> {
    /// The allocation that has it.
    pub holder: &'a Arc<Alloc>,
    /// The instance's allocations on other nodes since, newest first. There is at least one.
    pub elsewhere: Vec<&'a Arc<Alloc>>,
}

impl State {
    /// Returns the earlier disk of the instance whose newest allocation is `last`.
    #[must_use]
    pub fn earlier_disk(&self, last: &Alloc) -> Option<EarlierDisk<'_>> {
        let chain = self.since_settled(last);
        let node = chain.last()?.node;
        let at = chain.iter().position(|alloc| alloc.node == node && has_started(alloc))?;
        let (holder, later) = (chain[at], &chain[..at]);

        let elsewhere: Vec<_> = later.iter().copied().filter(|alloc| alloc.node != node).collect();
        (holder.is_terminal() && !elsewhere.is_empty()).then_some(EarlierDisk { holder, elsewhere })
    }

    /// Returns the allocation whose disk on its own node an heir takes if its predecessors have none for it.
    #[must_use]
    pub fn disk_left_for(&self, heir: &Alloc) -> Option<&Arc<Alloc>> {
        // The heir may have been sent there before the servers knew that its predecessor had started elsewhere.
        let overtaken = || {
            let last = has_fixed_disk(heir).then(|| self.lineage(heir.previous).last()).flatten()?;
            let started_at =
                states_before_stop(last).map(|task| task.started_at).filter(|at| !at.is_never()).min();
            let is_new = heir.create_time.since(started_at.unwrap_or_else(|| ended_at(last))) < REPORT_DELAY;
            // One that migrates has left a stale copy.
            let has_left_disk = has_fixed_disk(last) && last.node != heir.node;
            self.lineage(last.previous).last().filter(|_| is_new && has_left_disk)
        };
        let earlier = self.earlier_disk(heir).map(|disk| disk.holder);
        earlier.into_iter().chain(overtaken()).find(|holder| holder.node == heir.node)
    }

    /// Returns an allocation and those that it replaces, up to one on a disk that the stable version had or the instance has settled on.
    /// Returns none if there is no such disk, no unfinished update, or if the instance was stopped during it.
    pub(super) fn since_settled(&self, last: &Alloc) -> Vec<&Arc<Alloc>> {
        let job = has_fixed_disk(last).then(|| self.job(&last.job_key())).flatten();
        let Some((job, stable)) = job.and_then(|job| Some((job, self.version_before_update(job)?))) else {
            return Vec::new();
        };
        let key = job.key();
        let later = || self.job_versions(&key).filter(|later| later.version > stable.version);
        let runs = |job: &Job| {
            !job.stop && job.group(&last.group).is_some_and(|group| i64::from(last.index) < group.count)
        };
        if !later().all(|later| runs(later)) {
            return Vec::new();
        }

        let began_at = later().next().map_or(0, |first| first.job_modify_index);
        let had_stable = |alloc: &Alloc| {
            alloc.job.version <= stable.version
                || (alloc.was_updated_in_place() && alloc.create_index < began_at)
        };
        let is_own = |alloc: &&Arc<Alloc>| {
            alloc.job.create_index == job.create_index && alloc.index == last.index && has_fixed_disk(alloc)
        };

        let (mut chain, mut running_time) = (Vec::<&Arc<Alloc>>::new(), Nanos::ZERO);
        let newest_first = successors(self.alloc(last.id), |alloc| self.alloc(alloc.previous));
        for alloc in newest_first.take(MAX_CHAIN).take_while(is_own) {
            let heir = chain.last().copied();
            chain.push(alloc);
            if heir.is_some_and(|heir| heir.node != alloc.node) {
                running_time = Nanos::ZERO;
            }
            if has_started(alloc) {
                let end = if alloc.client_terminal() { ended_at(alloc) } else { self.now };
                let end = heir.map_or(end, |heir| end.min(heir.create_time));
                running_time.0 = running_time.0.saturating_add(end.since(alloc.create_time).0);
                if had_stable(alloc) || running_time >= SETTLING_TIME {
                    return chain;
                }
            }
        }
        Vec::new()
    }

    /// Returns the last stable version of a service whose current one, `job`, is not stable.
    pub(super) fn version_before_update(&self, job: &Job) -> Option<&Arc<Job>> {
        let is_on_trial = job.kind() == JobKind::Service && !job.stable && !job.stop;
        is_on_trial.then(|| self.last_stable(&job.key(), job.version)).flatten()
    }
}

pub(super) fn has_fixed_disk(alloc: &Alloc) -> bool {
    alloc.task_group().is_some_and(TaskGroup::has_fixed_disk)
}
