//! Placements that a group needs, each with the version of the job that it gets.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{
    Alloc, ClientStatus, DeploymentStatus, DesiredStatus, Job, JobKind, StopReason, TaskGroup,
    needs_replacement,
};
use state::State;
use state::storage::unclaimed_disks;

use super::disconnect::{has_heir, was_away};
use super::names::Names;
use super::outcome::{GroupOutcome, PendingPlacement};
use super::reschedule::is_held_back;
use super::rollout::Step;
use super::scope::Scope;
use super::taint::{Taint, taint};

/// The sources of the allocations to place.
pub(super) struct PlacementSources<'a> {
    pub(super) count: usize,
    /// The count up to which lost ones are replaced; higher while a scale-down waits for canaries.
    pub(super) serving: usize,
    /// Numbers of the allocations that stay or move, canaries that are not counted left out.
    pub(super) existing: Vec<u32>,
    pub(super) reschedule: &'a [Arc<Alloc>],
    pub(super) lost: &'a [Arc<Alloc>],
    pub(super) canarying: bool,
}

impl PlacementSources<'_> {
    /// One for each that is rescheduled, then for lost ones, then new names, up to the count.
    pub(super) fn placements(
        &self,
        scope: &Scope<'_>,
        group: &str,
        names: &mut Names,
    ) -> Vec<PendingPlacement> {
        let mut place: Vec<PendingPlacement> =
            self.reschedule.iter().map(|alloc| self.replacing(scope, group, alloc, false)).collect();
        let existing = self.existing.len() + self.reschedule.len();
        let lost = self.lost.iter().filter(|alloc| !has_heir(scope, alloc));
        let lost = lost.take(self.serving.saturating_sub(existing));
        place.extend(lost.map(|alloc| self.replacing(scope, group, alloc, true)));
        self.rename_doubles(&mut place, names);
        if (scope.paused() || scope.failed()) && !self.canarying {
            self.bring_back(scope, group, &mut place);
            return inherit_attempts(scope, group, place);
        }

        let job = version(scope, group, None, self.canarying);
        let older = job.version < scope.job.version;
        // Beside canaries an older version gets back what it wanted itself; the rest comes with the promotion.
        let of_older = || job.group(group).and_then(|group| usize::try_from(group.count).ok()).unwrap_or(0);
        // A surplus that made room for canaries comes back once they have failed.
        let ceiling = if scope.failed() { self.serving } else { self.count };
        let wanted = if older { ceiling.min(of_older()) } else { self.count };
        let missing = wanted.saturating_sub(self.existing.len() + place.len());
        let taken = self.existing.iter().copied().chain(place.iter().map(|place| place.index));
        // The numbers of canaries are free for the instances that they stand beside. Others would have to be doubled.
        let indexes = if self.canarying {
            Names::new(u32::try_from(ceiling).unwrap_or(u32::MAX), taken).next(missing)
        } else {
            names.next(missing)
        };
        let departed = if self.canarying && is_stateful(scope, group) {
            departed(scope.snapshot, scope.job, group)
        } else {
            BTreeMap::new()
        };
        place.extend(indexes.into_iter().map(|index| {
            let own = departed.get(&index).and_then(|alloc| older_version(scope, alloc));
            PendingPlacement::new(index, own.unwrap_or(&job))
        }));
        inherit_attempts(scope, group, place)
    }

    /// Completes the moves that found no room at first. A deployment that has come to a halt adds no other instances.
    fn bring_back(&self, scope: &Scope<'_>, group: &str, place: &mut Vec<PendingPlacement>) {
        let missing = self.count.saturating_sub(self.existing.len() + place.len());
        let taken: BTreeSet<u32> =
            self.existing.iter().copied().chain(place.iter().map(|place| place.index)).collect();
        let is_wanted = |index: u32| (index as usize) < self.count || !is_stateful(scope, group);
        let returning = departed(scope.snapshot, scope.job, group).into_values().filter(|alloc| {
            !taken.contains(&alloc.index) && is_wanted(alloc.index) && !is_held_back(scope, alloc)
        });
        for alloc in returning.take(missing) {
            place.push(PendingPlacement::new(alloc.index, &version(scope, group, Some(alloc), false)));
        }
    }

    /// Gives a free number to what would take one that others have: a lost allocation may have been replaced before. Only
    /// canaries share theirs with what they will replace.
    fn rename_doubles(&self, place: &mut [PendingPlacement], names: &mut Names) {
        let mut taken: BTreeSet<u32> = self.existing.iter().copied().collect();
        let counted = place.iter_mut().filter(|place| !(self.canarying && place.canary));
        let doubles: Vec<&mut PendingPlacement> =
            counted.filter_map(|place| (!taken.insert(place.index)).then_some(place)).collect();
        for place in doubles {
            let free = (0..).take(self.serving).find(|index| !taken.contains(index));
            place.index = free.unwrap_or(place.index);
            taken.insert(place.index);
            names.take(place.index);
        }
    }

    fn replacing(&self, scope: &Scope<'_>, group: &str, alloc: &Arc<Alloc>, lost: bool) -> PendingPlacement {
        let canary = alloc.is_canary();
        PendingPlacement {
            index: alloc.index,
            previous: Some(Arc::clone(alloc)),
            reschedule: !lost,
            stop_previous: !lost && (alloc.client_terminal() || runs_here(scope, alloc)),
            lost,
            inherited: Vec::new(),
            canary,
            job: version(scope, group, Some(alloc), self.canarying && !canary),
        }
    }
}

/// Whether an allocation runs on a node that is there. If it is replaced, it goes once its replacement has a place.
pub(super) fn runs_here(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    let runs = matches!(alloc.client, ClientStatus::Pending | ClientStatus::Running);
    runs && matches!(taint(scope.snapshot, alloc), Taint::Fine | Taint::Awaited)
}

/// The version that an allocation runs: the newest, or, beside canaries, that of the older one that it replaces, else the last
/// one that was promoted. A failed version does not replace a stable one, nor does a paused one where there is data.
pub(super) fn version(scope: &Scope<'_>, group: &str, previous: Option<&Alloc>, downgrade: bool) -> Arc<Job> {
    if !downgrade {
        let keeps_stable = scope.failed() || (scope.paused() && is_stateful(scope, group));
        let own = previous.filter(|_| keeps_stable).and_then(|alloc| older_version(scope, alloc));
        return Arc::clone(own.filter(|job| job.stable).unwrap_or(scope.job));
    }
    if let Some(job) = previous.and_then(|alloc| older_version(scope, alloc)) {
        return Arc::clone(job);
    }
    let stored = |version: u64| scope.snapshot.job_version(&scope.eval.job, version).cloned();
    let deployments = scope.snapshot.deployments_of_job(&scope.eval.job).filter(|deployment| {
        let state = deployment.groups.get(group);
        let was_held = state.is_some_and(|state| state.placed == 0)
            && stored(deployment.job_version).is_some_and(|job| job.is_dependent(group));
        deployment.job_create_index == scope.job.create_index
            && !was_held
            && state.is_some_and(|state| state.promoted || state.desired_canaries == 0)
    });
    let promoted =
        deployments.max_by_key(|deployment| deployment.job_version).map(|deployment| deployment.job_version);
    promoted.and_then(stored).unwrap_or_else(|| Arc::clone(scope.job))
}

/// Has instances that move during a rollout keep their stable version until it is their turn, if they have data or were on a
/// disconnected client. The deadline of a drain would otherwise give them all to a version that may be broken.
pub(super) fn keep_stable_out_of_turn(scope: &Scope<'_>, step: &Step<'_>, outcome: &mut GroupOutcome) {
    let group = step.group;
    let is_rolling = scope.deployment.as_ref().is_some_and(|deployment| {
        deployment.status == DeploymentStatus::Running && deployment.groups.contains_key(&*outcome.group)
    });
    if !is_rolling || outcome.place.is_empty() {
        return;
    }
    let taken = outcome.place.len() + outcome.destructive.len();
    let excess = taken.saturating_sub(step.free_slots(scope));

    // A move that found no room at first has no predecessor here.
    let departed = LazyCell::new(|| departed(scope.snapshot, scope.job, &group.name));
    let stable_version = |place: &PendingPlacement| {
        let moved = place.previous.as_ref().or_else(|| departed.get(&place.index).copied())?;
        let is_protected = moved.transition().should_migrate() && (group.is_stateful() || was_away(moved));
        older_version(scope, moved)
            .filter(|job| is_protected && job.stable && needs_replacement(job, &place.job, &group.name))
    };
    let instances = outcome.place.iter_mut().rev().filter(|place| !place.canary);
    for (job, place) in instances.filter_map(|place| Some((stable_version(place)?, place))).take(excess) {
        place.job = Arc::clone(job);
    }
}

/// Carries attempts and back-off over the loss of a node, also to a replacement that had to wait for room. A new version begins anew.
fn inherit_attempts(
    scope: &Scope<'_>,
    group: &str,
    mut placements: Vec<PendingPlacement>,
) -> Vec<PendingPlacement> {
    let has_attempts = |alloc: &Alloc| was_lost(alloc) && alloc.reschedule().is_some();
    let may_return = placements.iter().any(|place| place.previous.is_none())
        && scope.snapshot.allocs_of_job(&scope.eval.job).any(|alloc| has_attempts(alloc));
    let departed = if may_return { departed(scope.snapshot, scope.job, group) } else { BTreeMap::new() };

    for place in &mut placements {
        let lost = match &place.previous {
            Some(previous) => place.lost.then_some(previous),
            None => departed.get(&place.index).copied().filter(|alloc| has_attempts(alloc)),
        };
        if let Some(alloc) = lost
            && (alloc.job.create_index, alloc.job.version) == (place.job.create_index, place.job.version)
            && let Some(tracker) = alloc.reschedule()
        {
            place.inherited.clone_from(&tracker.events);
        }
    }
    placements
}

/// Whether the servers gave an allocation up, even if its client has come back and reported its end since.
fn was_lost(alloc: &Alloc) -> bool {
    alloc.client == ClientStatus::Lost || alloc.reason == StopReason::Lost
}

fn is_stateful(scope: &Scope<'_>, group: &str) -> bool {
    scope.job.group(group).is_some_and(TaskGroup::is_stateful)
}

/// Returns the last allocation of each instance that had to leave its node and was not placed again.
pub(crate) fn departed<'a>(state: &'a State, job: &Job, group: &str) -> BTreeMap<u32, &'a Arc<Alloc>> {
    let had_to_leave = |alloc: &Alloc| {
        alloc.desired != DesiredStatus::Stop || was_lost(alloc) || alloc.transition().should_migrate()
    };
    let key = job.key();
    let allocs = state.allocs_of_job(&key).filter(|alloc| &*alloc.group == group);
    let last = unclaimed_disks(job, allocs).into_iter();
    last.filter(|alloc| had_to_leave(alloc)).map(|alloc| (alloc.index, alloc)).collect()
}

/// Returns the stored version of an allocation that runs an older one than the job's.
fn older_version<'a>(scope: &Scope<'a>, alloc: &Alloc) -> Option<&'a Arc<Job>> {
    scope.snapshot.job_version(&scope.eval.job, alloc.job.version).filter(|_| is_older(scope.job, alloc))
}

/// An allocation of a purged job is not, whatever the number of its version.
fn is_older(job: &Job, alloc: &Alloc) -> bool {
    alloc.job.create_index == job.create_index && alloc.job.version < job.version
}

/// Returns the earlier version of `job` that an allocation had, unless its group was stopped since.
pub(crate) fn version_to_resume<'a>(state: &'a State, job: &Job, alloc: &Alloc) -> Option<&'a Arc<Job>> {
    let key = job.key();
    let mut later = state.job_versions(&key).filter(|later| later.version > alloc.job.version);
    let was_stopped =
        later.any(|later| later.stop || later.group(&alloc.group).is_none_or(|group| group.count == 0));
    state.job_version(&key, alloc.job.version).filter(|_| is_older(job, alloc) && !was_stopped)
}

/// Returns the version with which an instance of a service comes back while `job` does not fit.
pub(crate) fn fallback_version<'a>(state: &'a State, job: &Job, last: &Alloc) -> Option<&'a Arc<Job>> {
    let earlier = version_to_resume(state, job, last).filter(|_| job.kind() == JobKind::Service)?;
    let stable = state.last_stable(&job.key(), job.version).filter(|_| !job.stable);
    let is_last_stable = stable.is_some_and(|stable| stable.version == earlier.version);
    (is_last_stable || job.gang_of(&last.group).is_some()).then_some(earlier)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_allocation_of_a_purged_job_resumes_no_version_of_its_namesake() {
        let first = Arc::new(Job { create_index: 7, ..testkit::job("app") });
        let state = state::Builder::new().job(Arc::clone(&first)).build();
        let first = state.job(&first.key()).expect("it was added");
        let second = Job { version: first.version + 1, ..Job::clone(first) };
        let purged = Arc::new(Job { create_index: first.create_index + 1, ..Job::clone(first) });

        let resumes =
            |job| version_to_resume(&state, &second, &testkit::alloc(job, 0, &testkit::node(1))).is_some();
        assert_eq!((resumes(first), resumes(&purged)), (true, false));
    }
}
