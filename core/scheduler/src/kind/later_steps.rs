//! Instances that grow, and fit beside their sticky disks only once later steps of the rollout have shrunk the job's other groups.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, AllocMetric, Job};

use super::writer::{Writer, request};
use crate::growth::{canaries, changes_ports, is_replaced_in_steps, needs_less};
use crate::reconcile::{GroupOutcome, PendingPlacement};

impl Writer<'_, '_> {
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
        let has_returned = self.as_stable(place, previous).is_some_and(|as_before| {
            self.in_room_of(place.stop_previous.then_some(previous), place.index, |writer| {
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

    /// Returns the predecessor of such an instance, and its failure on the node with its disk.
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
        let is_replaced_later = |other: &Alloc| {
            let is_in_this_step = |outcome: &GroupOutcome| {
                outcome.destructive.iter().any(|(_, alloc)| alloc.id == other.id)
                    || outcome.stops.iter().any(|stop| stop.alloc.id == other.id)
            };
            is_replaced_in_steps(self.snapshot, &place.job, other) && !outcomes.iter().any(is_in_this_step)
        };
        let snapshot = self.snapshot;
        let request = request(snapshot, &place.job, at, place);
        let later = snapshot.allocs_on_node(request.preferred?).filter(|other| is_replaced_later(other));
        let by_group: BTreeMap<_, _> = later.map(|other| (&other.group, other)).collect();
        by_group.into_values().find(|other| self.can_make_way(&place.job, other))?;

        Some((previous, self.placer.wait_for_outdated(&place.job, at, &request)?))
    }

    /// Whether the replacement of an allocation frees something, has room or is there as a canary. Otherwise it may need that of the instance.
    fn can_make_way(&mut self, job: &Arc<Job>, old: &Alloc) -> bool {
        let (Some(at), Some(old_group)) = (job.group_position(&old.group), old.task_group()) else {
            return false;
        };
        needs_less(&job.task_groups[at], old_group)
            || canaries(self.snapshot, job).iter().any(|canary| canary.group == old.group)
            || changes_ports(job, old)
            || self.placer.has_free_room(job, at, old.index)
    }
}
