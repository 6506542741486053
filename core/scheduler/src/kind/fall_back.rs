//! Instances of a service that come back with their stable version, because the new one has to wait.

use std::sync::Arc;

use model::{Alloc, Job, TaskGroup};

use super::writer::{Writer, request};
use crate::place::{Placed, Request};
use crate::reconcile::{GroupOutcome, PendingPlacement, fallback_version, version_to_resume};

impl Writer<'_, '_> {
    /// Returns the same placement with the version of the instance's `previous` allocation, if that is stable and was not stopped.
    pub(super) fn as_stable(&self, place: &PendingPlacement, previous: &Alloc) -> Option<PendingPlacement> {
        let job = version_to_resume(self.snapshot, self.job, previous).filter(|job| job.stable)?;
        Some(PendingPlacement { job: Arc::clone(job), ..place.clone() })
    }

    /// Places an instance with its [`fallback_version`] if its update lacks quota or a node, and returns whether it did. The update
    /// stays queued.
    pub(super) fn return_until_it_fits(
        &mut self,
        outcome: &GroupOutcome,
        place: &PendingPlacement,
        previous: &Alloc,
    ) -> bool {
        let version = fallback_version(self.snapshot, &place.job, previous);
        let Some(job) = version.filter(|_| !self.yields && !place.canary) else { return false };
        let Some(at) = job.group_position(&outcome.group) else { return false };
        let failure = self.builder.failed.get(&outcome.group);
        let lacks_node = failure.is_some_and(|metric| metric.pass.obstacle.is_none());
        if !lacks_node && !self.lacks_quota(outcome, place) {
            return false;
        }

        let as_before = PendingPlacement { job: Arc::clone(job), ..place.clone() };
        let mut request = request(self.snapshot, job, at, &as_before);
        let is_tied = gains_sticky_volume(&job.task_groups[at], place);
        request.preferred = request.preferred.or(is_tied.then_some(previous.node));
        let placed = self.placer.place_at_home(job, at, &mut request).or_else(|| {
            let may_leave = !is_tied && !self.waits_at_home(outcome, place);
            may_leave.then(|| self.place_elsewhere(job, at, &mut request)).flatten()
        });
        let Some(placed) = placed else { return false };
        self.record(outcome, &as_before, placed);
        true
    }

    /// Whether the new version waits for room beside its data, which the stable one would leave behind.
    fn waits_at_home(&mut self, outcome: &GroupOutcome, place: &PendingPlacement) -> bool {
        let Some(at) = place.job.group_position(&outcome.group) else { return false };
        let request = request(self.snapshot, &place.job, at, place);
        !self.lacks_quota(outcome, place)
            && (self.placer.awaits_home(&place.job, at, &request).is_some()
                || self.placer.awaits_ending_work(&place.job, at, &request))
    }

    fn place_elsewhere(&mut self, job: &Arc<Job>, at: usize, request: &mut Request) -> Option<Placed> {
        let group = &job.task_groups[at];
        if let Some(metric) = self.placer.wait_for_ending_work(job, at, request) {
            self.builder.await_nodes_too(&group.name, || metric);
            return None;
        }
        // One that waits for its own node does not speak for the next.
        if !group.may_have_home() && self.has_given_up(job, at) {
            return None;
        }

        let placed = self.placer.try_place(job, at, request);
        if placed.is_none() {
            *self.failures.entry((job.version, at)).or_default() += 1;
            self.builder.await_nodes_too(&group.name, || self.placer.obstructed(job, at, request));
        }
        placed
    }

    fn lacks_quota(&self, outcome: &GroupOutcome, place: &PendingPlacement) -> bool {
        let request = Request { index: place.index, ..Request::default() };
        place.job.group(&outcome.group).is_some_and(|group| self.placer.over_quota(group, &request).is_some())
    }
}

/// Whether the new version ties an instance to a volume that the `stable` group would exchange for any of that name.
fn gains_sticky_volume(stable: &TaskGroup, place: &PendingPlacement) -> bool {
    let mut sticky = place.job.group(&stable.name).into_iter().flat_map(TaskGroup::sticky_volumes);
    sticky.any(|new| stable.volumes.values().any(|old| old.source == new.source && !old.sticky))
}
