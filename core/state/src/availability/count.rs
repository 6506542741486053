//! The instances of one group by their condition.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, AllocId, ClientStatus, Job, JobKind, Name, NodeStatus, TaskState, Timestamp};

use super::checks::{fails_checks, has_just_recovered};
use super::condition::judging_date;
use super::doubt::{is_in_doubt, may_work};
use super::{Condition, HealthBlock, Wait};
use crate::State;
use crate::tables::RestartStatus;

/// The instances of one group. Those that it lacks count as down, and canaries do not count until they are promoted.
#[derive(Debug, Clone, Default)]
pub struct Availability<'a> {
    instances: BTreeMap<AllocId, (&'a Alloc, Condition)>,
    wanted: usize,
    serving: usize,
    available: usize,
    recovering: usize,
    in_doubt: BTreeSet<AllocId>,
    broken_in_doubt: usize,
}

impl<'a> Availability<'a> {
    /// Counts the allocations of a group that should have `count` instances. If it has more, all of them are wanted.
    pub fn new(
        block: HealthBlock,
        state: &State,
        now: Timestamp,
        count: usize,
        allocs: impl Iterator<Item = &'a Arc<Alloc>>,
    ) -> Self {
        let now = judging_date(state, now);
        let instances: BTreeMap<_, _> = allocs
            .filter(|alloc| is_instance(state, alloc))
            .map(|alloc| (alloc.id, (&**alloc, Condition::under(block, state, now, alloc))))
            .collect();

        let conditions = || instances.values().map(|(_, condition)| *condition);
        let in_doubt: BTreeSet<AllocId> = instances
            .values()
            .filter(|(alloc, condition)| is_in_doubt(state, now, alloc, *condition))
            .map(|(alloc, _)| alloc.id)
            .collect();
        Self {
            broken_in_doubt: instances
                .values()
                .filter(|(alloc, condition)| condition.is_broken() && in_doubt.contains(&alloc.id))
                .count(),
            in_doubt,
            wanted: count.max(instances.len()),
            serving: conditions().filter(|condition| condition.is_serving()).count(),
            available: conditions().filter(|condition| *condition == Condition::Available).count(),
            recovering: instances
                .values()
                .filter(|(alloc, condition)| is_recovering(alloc, *condition))
                .count(),
            instances,
        }
    }

    /// Counts every group of a job that has allocations.
    #[must_use]
    pub fn of_job(block: HealthBlock, state: &'a State, now: Timestamp, job: &Job) -> BTreeMap<Name, Self> {
        let key = job.key();
        let mut by_group: BTreeMap<Name, Vec<&Arc<Alloc>>> = BTreeMap::new();
        for alloc in state.allocs_of_job(&key) {
            by_group.entry(Name::clone(&alloc.group)).or_default().push(alloc);
        }

        let count = |name: &str, allocs: &[&Arc<Alloc>]| {
            // A gang that runs is whole, also with only its `min` or as an earlier version.
            if allocs.iter().any(|alloc| !alloc.is_terminal() && alloc.gang().is_some()) {
                return 0;
            }
            // The count of a version that waits for dependencies is not in force yet.
            let version = state.serving_version(&key, name).map_or(job, AsRef::as_ref);
            let group = version.group(name).filter(|_| job.kind() == JobKind::Service);
            group.and_then(|group| usize::try_from(group.count).ok()).unwrap_or(0)
        };
        let mut groups: BTreeMap<Name, Self> = by_group
            .into_iter()
            .map(|(name, allocs)| {
                (Name::clone(&name), Self::new(block, state, now, count(&name, &allocs), allocs.into_iter()))
            })
            .collect();

        // A rolling restart has a newer verdict on these than their deployment.
        let Some(restart) = state.rolling_restart(&key) else { return groups };
        let is_overruled = |condition: Condition| match restart.status {
            RestartStatus::Running => condition.is_serving(),
            // Clients of 0.3 do not report that themselves.
            RestartStatus::Successful => condition == Condition::Unhealthy,
            RestartStatus::Failed | RestartStatus::Cancelled => false,
        };
        for alloc in restart.done().iter().filter_map(|id| state.alloc(*id)) {
            if let Some(group) = groups.get_mut(&alloc.group)
                && is_overruled(group.condition(alloc.id))
                && !alloc.tasks.values().any(TaskState::has_crashed)
                && !fails_checks(state, alloc, block)
                && !has_just_recovered(state, judging_date(state, now), alloc, block)
            {
                group.set(alloc, Condition::Available);
            }
        }
        groups
    }

    /// Returns the condition of an allocation; one that does not count is as good as gone.
    #[must_use]
    pub fn condition(&self, id: AllocId) -> Condition {
        self.instances.get(&id).map_or(Condition::Leaving, |(_, condition)| *condition)
    }

    /// Whether an operation under which `limit` instances may be unavailable may stop this one.
    ///
    /// One that is down may always go. One that runs without being healthy counts as unavailable already, so only those that are
    /// down can keep it. One in doubt is kept as if it were healthy, but broken ones do not keep each other from being repaired.
    /// Likewise, one that has just recovered is kept as if it and its like were healthy.
    #[must_use]
    pub fn allows(&self, id: AllocId, limit: usize) -> bool {
        let condition = self.condition(id);
        if self.in_doubt.contains(&id) {
            let presumed_up = if condition.is_broken() { self.broken_in_doubt } else { 1 };
            return self.wanted - self.available - presumed_up < limit;
        }
        if self.instances.get(&id).is_some_and(|(alloc, _)| is_recovering(alloc, condition)) {
            return self.wanted - self.available - self.recovering < limit;
        }
        let others = if condition == Condition::Available { self.available } else { self.serving };
        !condition.is_serving() || self.wanted - others < limit
    }

    /// Counts an allocation as stopped if [`Self::allows`] says that it may be, and returns that answer.
    pub fn take(&mut self, id: AllocId, limit: usize) -> bool {
        let is_allowed = self.allows(id, limit);
        if is_allowed {
            self.stop(id);
        }
        is_allowed
    }

    /// Counts an allocation as stopped, whatever the limits.
    pub fn stop(&mut self, id: AllocId) {
        if let Some(&(alloc, _)) = self.instances.get(&id) {
            self.set(alloc, Condition::Leaving);
        }
    }

    /// Takes over the stops of an earlier count of the same group.
    pub fn inherit_stops(&mut self, earlier: &Self) {
        for (id, (_, condition)) in &earlier.instances {
            if *condition == Condition::Leaving {
                self.stop(*id);
            }
        }
    }

    /// Returns the instance that is furthest from being available; none if all are.
    #[must_use]
    pub fn wait(&self) -> Option<Wait<'a>> {
        let &(alloc, condition) =
            self.instances.values().min_by_key(|(alloc, condition)| (*condition, alloc.index))?;
        if self.instances.len() < self.wanted && condition > Condition::Unreachable {
            let mut indexes: Vec<u32> = self.instances.values().map(|(alloc, _)| alloc.index).collect();
            indexes.sort_unstable();
            let index = (0..u32::MAX).find(|index| indexes.binary_search(index).is_err())?;
            return Some(Wait::Missing { job: &alloc.job.id, group: &alloc.group, index });
        }
        (condition != Condition::Available).then_some(Wait::Instance(alloc, condition))
    }

    fn set(&mut self, alloc: &'a Alloc, condition: Condition) {
        if let Some((_, before)) = self.instances.insert(alloc.id, (alloc, condition)) {
            let was_in_doubt = self.in_doubt.remove(&alloc.id);
            self.broken_in_doubt -= usize::from(was_in_doubt && before.is_broken());
            self.recovering -= usize::from(is_recovering(alloc, before));
            self.serving -= usize::from(before.is_serving());
            self.available -= usize::from(before == Condition::Available);
        }
        self.recovering += usize::from(is_recovering(alloc, condition));
        self.serving += usize::from(condition.is_serving());
        self.available += usize::from(condition == Condition::Available);
    }
}

/// Whether it has been healthy, and works again after a fault.
fn is_recovering(alloc: &Alloc, condition: Condition) -> bool {
    condition == Condition::Unproven && may_work(alloc)
}

/// Whether an allocation stands for an instance that should be running.
#[must_use]
pub fn is_instance(state: &State, alloc: &Alloc) -> bool {
    let has_dropped_out = alloc.client_terminal() || alloc.client == ClientStatus::Unknown;
    if alloc.desired.is_terminal() || (has_dropped_out && !alloc.next.is_none()) {
        return false;
    }

    let has_failed = alloc.client == ClientStatus::Failed;
    match alloc.job.kind() {
        JobKind::Service => !alloc.is_canary() && (has_failed || !alloc.client_terminal()),
        JobKind::Batch | JobKind::Sysbatch => !alloc.client_terminal(),
        // A system job serves its own node, so one that is away lacks nothing.
        JobKind::System => state.node(alloc.node).is_some_and(|node| {
            let is_current =
                || state.job(&alloc.job_key()).is_some_and(|job| job.version == alloc.job.version);
            if alloc.client_terminal() {
                has_failed && node.is_ready() && is_current()
            } else {
                node.status == NodeStatus::Ready
            }
        }),
    }
}
