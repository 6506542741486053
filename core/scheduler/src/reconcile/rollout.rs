//! Rolling updates of a group: which allocations have to be replaced, and which of them now.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, AllocId, Job, TaskGroup, needs_replacement};
use state::availability::{Availability, HealthBlock};

use super::doubles::Bearers;
use super::outcome::{GroupOutcome, PendingPlacement};
use super::scope::Scope;
use crate::growth::GrowingNeighbours;
use crate::way_back::WayBack;

/// The updates to the allocations that stay.
#[derive(Debug, Clone, Default)]
pub(super) struct Updates {
    pub(super) destructive: Vec<Arc<Alloc>>,
    pub(super) in_place: Vec<Arc<Alloc>>,
    /// Replaced only for their numbers, which takes neither canaries nor a deployment.
    pub(super) doubles: Vec<Arc<Alloc>>,
    /// The number of failed ones that keep their version. They cannot become healthy, so no deployment waits for them.
    pub(super) failed: u32,
    /// Whether a replacement is more than the move of a failed allocation whose room was taken, or the rollback of one with a disk.
    pub(super) needs_canaries: bool,
}

impl Updates {
    pub(super) fn replaced(&self) -> usize {
        self.destructive.len() + self.doubles.len()
    }

    /// Adds them to the counts that `job plan` shows.
    pub(super) fn count(&self, outcome: &mut GroupOutcome) {
        let now = outcome.destructive.len();
        outcome.desired.destructive_update += now as u64;
        outcome.desired.ignore += (self.replaced() - now) as u64;
        outcome.desired.in_place_update += self.in_place.len() as u64;
    }
}

/// Returns a test for the allocations that go back to the last stable version with a sticky disk. They need no canary, which would
/// prove nothing new and leave its instance empty. Nor do those beside a disk that cannot move, whose room it could need.
pub(super) fn rolled_back_with_disk(scope: &Scope<'_>, group: &TaskGroup) -> impl Fn(&Alloc) -> bool + use<> {
    let has_disk =
        group.sticky_disk().is_some() || scope.job.task_groups.iter().any(TaskGroup::has_fixed_disk);
    let stable = has_disk.then(|| scope.last_stable()).flatten();
    let target = stable.filter(|job| !needs_replacement(job, scope.job, &group.name)).map(|job| job.version);
    move |alloc| target.is_some_and(|version| version < alloc.job.version)
}

pub(super) fn sort_updates(
    scope: &Scope<'_>,
    group: &TaskGroup,
    outcome: &mut GroupOutcome,
    untainted: &[Arc<Alloc>],
    doubles: &BTreeSet<AllocId>,
    can_stay: &mut dyn FnMut(&Alloc, &TaskGroup) -> bool,
) -> Updates {
    let mut updates = Updates::default();
    let mut differs_by_version = BTreeMap::new();
    let mut differs = |old: &Job| {
        let version = (old.create_index, old.job_modify_index, old.version);
        *differs_by_version.entry(version).or_insert_with(|| needs_replacement(old, scope.job, &group.name))
    };
    let is_rolled_back = rolled_back_with_disk(scope, group);
    for alloc in untainted {
        let same = alloc.job.job_modify_index == scope.job.job_modify_index
            && alloc.job.create_index == scope.job.create_index
            && alloc.job.version == scope.job.version;
        let done =
            same || scope.held || scope.inherits_failure() || (scope.batch && alloc.ran_successfully());
        if !done && (differs(&alloc.job) || !can_stay(alloc, group)) {
            updates.needs_canaries |=
                (!alloc.client_terminal() || differs(&alloc.job)) && !is_rolled_back(alloc);
            updates.destructive.push(Arc::clone(alloc));
        } else if doubles.contains(&alloc.id) {
            updates.doubles.push(Arc::clone(alloc));
        } else if done {
            outcome.desired.ignore += 1;
        } else if alloc.client_terminal() {
            outcome.desired.ignore += 1;
            updates.failed += 1;
        } else {
            updates.in_place.push(Arc::clone(alloc));
        }
    }
    for allocs in [&mut updates.destructive, &mut updates.doubles] {
        allocs.sort_by_key(|alloc| (alloc.index, alloc.id));
    }
    updates
}

/// One step of a rolling update.
pub(super) struct Step<'a> {
    pub(super) group: &'a TaskGroup,
    pub(super) count: usize,
    /// The allocations that are neither stopped nor moved.
    pub(super) staying: &'a [Arc<Alloc>],
    /// The number of allocations that are placed besides.
    pub(super) placed: usize,
}

impl<'a> Step<'a> {
    /// Missing instances that wait for the room which the update frees do not hold it back.
    pub(super) fn new(
        scope: &Scope<'_>,
        group: &'a TaskGroup,
        count: usize,
        staying: &'a [Arc<Alloc>],
        missing: &[PendingPlacement],
    ) -> Self {
        let is_crowded = scope.crowded.contains(group.name.as_str());
        let waiting = missing.iter().filter(|place| is_crowded && place.previous.is_none()).count();
        Self { group, count: count.saturating_sub(waiting), staying, placed: missing.len() - waiting }
    }

    /// Replaces as many as may be at once, the broken ones first. One that shares its number gives it up; a double waits until
    /// another is free.
    pub(super) fn replace(
        &self,
        scope: &Scope<'_>,
        updates: &Updates,
        bearers: &mut Bearers,
        outcome: &mut GroupOutcome,
    ) {
        let slots = self.free_slots(scope);
        if updates.replaced() == 0 || slots == 0 {
            return;
        }

        let limit = self.max_parallel().filter(|_| !scope.batch).unwrap_or(usize::MAX);
        let mut availability = Availability::new(
            HealthBlock::Update,
            scope.snapshot,
            scope.now,
            self.count,
            self.staying.iter(),
        );
        let doubles = updates.doubles.iter().map(|alloc| (alloc, None));
        let mut outdated: Vec<_> =
            doubles.chain(updates.destructive.iter().map(|alloc| (alloc, Some(alloc.index)))).collect();
        let neighbours = GrowingNeighbours::of(scope.snapshot, scope.job, self.group);
        outdated.sort_by_cached_key(|(alloc, _)| {
            // Those that have stayed may have grown into the room of the ones that go back. The rest may have to yield to these.
            let has_moved = scope.snapshot.earlier_disk(alloc).is_some();
            let cannot_return = has_moved && WayBack::find(scope.snapshot, scope.job, alloc).is_none();
            (availability.condition(alloc.id), has_moved, cannot_return, neighbours.turn_of(alloc))
        });

        let mut is_held = false;
        for (alloc, own_index) in outdated {
            // A placement that finds no room must not keep the repair from a broken instance.
            let reserved = if availability.condition(alloc.id).is_broken() { 0 } else { self.placed };
            if outcome.destructive.len() + reserved >= slots {
                break;
            }
            if !availability.allows(alloc.id, limit) {
                // One in doubt must not keep the repair from one that is down.
                is_held = true;
                continue;
            }
            if let Some(index) = bearers.renumber(alloc).or(own_index) {
                availability.stop(alloc.id);
                outcome.destructive.push((index, Arc::clone(alloc)));
            }
        }
        if is_held && let Some(cause) = availability.wait() {
            outcome.wait = Some(cause.to_string());
        }
        outcome.destructive.sort_by_key(|(index, alloc)| (*index == alloc.index, alloc.index));
    }

    fn max_parallel(&self) -> Option<usize> {
        self.group.rolling_update().map(|update| usize::try_from(update.max_parallel).unwrap_or(0))
    }

    /// Returns what the deployment's own allocations leave of `max_parallel` until they are healthy.
    pub(super) fn free_slots(&self, scope: &Scope<'_>) -> usize {
        let Some(max_parallel) = self.max_parallel() else { return self.count };
        let Some(deployment) = &scope.deployment else { return max_parallel };
        let deployed = || self.staying.iter().filter(|alloc| alloc.deployment == deployment.id);
        let health = |alloc: &Alloc| alloc.health.and_then(|health| health.healthy);
        if deployed().any(|alloc| health(alloc) == Some(false)) {
            return 0;
        }
        max_parallel.saturating_sub(deployed().filter(|alloc| health(alloc).is_none()).count())
    }
}
