//! Instances that grow, and fit beside their sticky disks only once later steps of the rollout have shrunk the job's other groups.
//!
//! Their room is held against other jobs. The replacements of those groups may need it meanwhile, so they take it only as a last resort.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, AllocMetric, GroupAsk, Job, NodeId, Plan, needs_replacement};

use super::writer::{Writer, request};
use crate::growth::{growing, has_mixed_groups, needs_less, will_grow};
use crate::reconcile::{GroupOutcome, PendingPlacement, Scope};

/// The instances whose room is kept at a time. Each costs every placement of the job a look at its node.
const MAX_INSTANCES: usize = 32;

/// The instances that are next to grow.
#[derive(Default)]
pub(super) struct Growth {
    /// The last allocation of each, also if it has ended.
    allocs: Vec<Arc<Alloc>>,
    /// The CPU, memory and disk that they will need beyond what they have.
    pub(super) by_node: BTreeMap<NodeId, GroupAsk>,
    /// The nodes on which they may need further ports, cores or devices. Which ones is not known yet.
    pub(super) avoided: BTreeSet<NodeId>,
}

impl Growth {
    /// Finds none after a deployment has failed, nor in groups that wait for a dependency.
    pub(super) fn of(scope: &Scope<'_>, outcomes: &[GroupOutcome]) -> Self {
        let job = scope.job;
        if !has_mixed_groups(job) || scope.failed() {
            return Self::default();
        }

        let replaced = outcomes.iter().flat_map(|outcome| {
            let updated = outcome.destructive.iter().map(|(_, alloc)| alloc);
            updated.chain(outcome.place.iter().flat_map(|place| &place.previous))
        });
        let mut allocs = growing(scope.snapshot, job);
        allocs.extend(replaced.filter(|alloc| alloc.is_terminal() && will_grow(job, alloc)).cloned());
        let held = scope.snapshot.held_groups(&scope.eval.job);
        allocs.retain(|alloc| held.is_none_or(|held| !held.contains(&alloc.group)));

        allocs.sort_by_key(|alloc| alloc.index);
        Self { allocs, ..Self::default() }
    }

    /// Forgets the instances that a plan has placed with the version `job`, and adds up what the next ones need.
    pub(super) fn follow(&mut self, job: &Job, plan: &Plan) {
        if self.is_empty() {
            return;
        }
        let runs = plan.placements.iter().filter(|run| run.job_version == job.version);
        let placed: BTreeSet<_> = runs
            .flat_map(|run| run.placements.iter().map(|placement| (&run.group, placement.index)))
            .collect();
        self.allocs.retain(|alloc| !placed.contains(&(&alloc.group, alloc.index)));

        (self.by_node, self.avoided) = Default::default();
        for alloc in self.allocs.iter().take(MAX_INSTANCES) {
            let Some((old, new)) = alloc.task_group().zip(job.group(&alloc.group)) else { continue };
            let (has, needs) = (
                if alloc.client_terminal() { GroupAsk::default() } else { GroupAsk::of(old) },
                GroupAsk::of(new),
            );
            let sum = self.by_node.entry(alloc.node).or_default();
            sum.cpu_mhz += needs.cpu_mhz.saturating_sub(has.cpu_mhz);
            sum.memory_mb += needs.memory_mb.saturating_sub(has.memory_mb);
            sum.disk_mb += needs.disk_mb.saturating_sub(has.disk_mb);
            if needs.cores > has.cores
                || new.total_devices() > old.total_devices()
                || new.networks != old.networks
            {
                self.avoided.insert(alloc.node);
            }
        }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.allocs.is_empty()
    }
}

impl Writer<'_, '_> {
    /// Notes for a hold the room of the instances that the plan leaves to grow later.
    pub(super) fn hold_growth(&mut self) {
        self.growth.follow(self.job, &self.builder.plan);
        for alloc in self.growth.allocs.iter().take(MAX_INSTANCES) {
            self.placer.note_growth(self.job, alloc);
        }
    }

    /// Queues the update of such an instance, and returns whether it is one.
    pub(super) fn wait_for_later_steps(
        &mut self,
        outcomes: &[GroupOutcome],
        place: &PendingPlacement,
    ) -> bool {
        let Some((previous, metric)) = self.awaits_later_steps(outcomes, place) else { return false };
        self.builder.fail(&previous.group, Some(metric));
        true
    }

    /// Brings such an instance back with the version that it had, if that is stable, and otherwise queues it. Returns whether it is one.
    pub(super) fn return_until_later_steps(
        &mut self,
        outcomes: &[GroupOutcome],
        outcome: &GroupOutcome,
        place: &PendingPlacement,
    ) -> bool {
        let Some((previous, metric)) = self.awaits_later_steps(outcomes, place) else { return false };
        let stable =
            self.snapshot.job_version(&previous.job_key(), previous.job.version).filter(|job| job.stable);
        let has_returned = stable.is_some_and(|job| {
            let as_before = PendingPlacement { job: Arc::clone(job), ..place.clone() };
            self.in_room_of(place.stop_previous.then_some(previous), |writer| {
                writer.place_at_home(outcome, &as_before)
            })
        });
        if !has_returned {
            self.builder.fail(&outcome.group, Some(metric));
            if place.reschedule {
                self.builder.reschedule_failed(previous);
            }
        }
        true
    }

    /// Returns the predecessor of such an instance, and its failure on that one's node.
    fn awaits_later_steps<'p>(
        &mut self,
        outcomes: &[GroupOutcome],
        place: &'p PendingPlacement,
    ) -> Option<(&'p Alloc, Box<AllocMetric>)> {
        let previous = place.previous.as_deref().filter(|_| !place.canary && !self.yields)?;
        let at = place
            .job
            .group_position(&previous.group)
            .filter(|at| place.job.task_groups[*at].has_fixed_disk())?;
        let key = previous.job_key();
        // Those that may in turn wait for this instance do not count.
        let is_replaced_later = |other: &Alloc| {
            let is_in_this_step = |outcome: &GroupOutcome| {
                outcome.destructive.iter().any(|(_, alloc)| alloc.id == other.id)
                    || outcome.stops.iter().any(|stop| stop.alloc.id == other.id)
            };
            !other.is_terminal()
                && other.job_key() == key
                && other.job.version < place.job.version
                && place.job.group(&other.group).is_some_and(|group| !group.has_fixed_disk())
                && other.gang().is_none()
                && self.snapshot.held_groups(&key).is_none_or(|held| !held.contains(&other.group))
                && needs_replacement(&other.job, &place.job, &other.group)
                && !outcomes.iter().any(is_in_this_step)
        };
        let snapshot = self.snapshot;
        let later = snapshot.allocs_on_node(previous.node).filter(|other| is_replaced_later(other));
        let by_group: BTreeMap<_, _> = later.map(|other| (&other.group, other)).collect();
        by_group.into_values().find(|other| self.can_make_way(&place.job, other))?;

        let request = request(self.snapshot, &place.job, at, place);
        Some((previous, self.placer.wait_for_outdated(&place.job, at, &request)?))
    }

    /// Whether the replacement of an allocation frees something, has room or is there as a canary. Otherwise it may need that of the instance.
    fn can_make_way(&mut self, job: &Arc<Job>, old: &Alloc) -> bool {
        let (Some(at), Some(old_group)) = (job.group_position(&old.group), old.task_group()) else {
            return false;
        };
        let group = &job.task_groups[at];
        let key = old.job_key();
        let is_canary = |alloc: &Alloc| {
            alloc.is_canary()
                && alloc.job.version == job.version
                && !alloc.is_terminal()
                && alloc.group == old.group
        };
        needs_less(group, old_group)
            || self.snapshot.allocs_of_job(&key).any(|alloc| is_canary(alloc))
            || group.networks != old_group.networks
            || self.placer.has_free_room(job, at, old.index)
    }
}
