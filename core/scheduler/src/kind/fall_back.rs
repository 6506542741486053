//! Instances of a service that come back with their stable version, because the new one has to wait.

use std::sync::Arc;

use model::{Alloc, ClientStatus, JobKind, Timestamp};
use state::reschedule::ended_at;

use super::writer::{Writer, request};
use crate::growth::is_earlier;
use crate::place::Request;
use crate::reconcile::{GroupOutcome, PendingPlacement, version_to_resume};

impl Writer<'_, '_> {
    /// Returns the same placement with the version of the instance's `previous` allocation, if that is stable and was not stopped.
    pub(super) fn as_stable(&self, place: &PendingPlacement, previous: &Alloc) -> Option<PendingPlacement> {
        let job = version_to_resume(self.snapshot, self.job, previous).filter(|job| job.stable)?;
        Some(PendingPlacement { job: Arc::clone(job), ..place.clone() })
    }

    /// Places an instance like that if its update lacks quota, and returns whether it did. The update stays queued.
    pub(super) fn return_until_quota(
        &mut self,
        outcome: &GroupOutcome,
        place: &PendingPlacement,
        previous: &Alloc,
    ) -> bool {
        // A version that came after the failure may be its repair.
        let awaits_repair = previous.client == ClientStatus::Failed
            && ended_at(previous) <= Timestamp(place.job.submit_time.unwrap_or(0));
        let is_outdated = place.job.kind() == JobKind::Service && is_earlier(&place.job, previous);
        if self.yields || place.canary || !is_outdated || awaits_repair || !self.lacks_quota(outcome, place) {
            return false;
        }

        let Some(as_before) = self.as_stable(place, previous) else { return false };
        let Some(at) = as_before.job.group_position(&outcome.group) else { return false };
        let mut request = request(self.snapshot, &as_before.job, at, &as_before);
        let placed = self.placer.place_at_home(&as_before.job, at, &mut request);
        let Some(placed) = placed.or_else(|| self.placer.try_place(&as_before.job, at, &mut request)) else {
            self.builder
                .await_nodes_too(&outcome.group, || self.placer.obstructed(&as_before.job, at, &request));
            return false;
        };
        self.record(outcome, &as_before, placed);
        true
    }

    fn lacks_quota(&self, outcome: &GroupOutcome, place: &PendingPlacement) -> bool {
        let request = Request { index: place.index, ..Request::default() };
        place.job.group(&outcome.group).is_some_and(|group| self.placer.over_quota(group, &request).is_some())
    }
}
