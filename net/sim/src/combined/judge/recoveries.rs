//! An instance whose check has failed stays unavailable until that has passed for `min_healthy_time` (`help job-files`,
//! "Staying available").

use std::collections::BTreeMap;

use model::{Alloc, AllocId, Nanos, ServiceHealth, Timestamp};
use state::{Change, State};

use crate::combined::servers::Commit;

/// The `min_healthy_time` of all jobs.
const MIN_HEALTHY: Nanos = Nanos::from_secs(5);

/// The servers' date of each instance's last recovery.
#[derive(Default)]
pub(super) struct Recoveries(BTreeMap<AllocId, Timestamp>);

impl Recoveries {
    pub(super) fn observe(&mut self, commit: &Commit) {
        let Commit { before, after, .. } = commit;
        self.0.retain(|_, at| after.now.since(*at) < MIN_HEALTHY && *at <= after.now);
        for change in &commit.applied.changes {
            if let Change::Alloc { alloc, .. } = change
                && before.alloc(alloc.id).is_some_and(|alloc| is_settled(alloc))
                && reports(before, alloc.id, ServiceHealth::Critical)
                && reports(after, alloc.id, ServiceHealth::Passing)
            {
                self.0.insert(alloc.id, after.now);
            }
        }
    }

    /// Whether `other` has recovered too recently to stand in for `taken`. For an unhealthy instance, any that runs will do.
    pub(super) fn is_too_recent(&self, other: &Alloc, taken: &Alloc) -> bool {
        is_settled(taken) && self.0.contains_key(&other.id)
    }
}

fn is_settled(alloc: &Alloc) -> bool {
    alloc.health.is_some_and(|health| health.healthy == Some(true)) && alloc.restart().is_none()
}

fn reports(state: &State, alloc: AllocId, health: ServiceHealth) -> bool {
    state.services_of_alloc(alloc).iter().any(|service| service.instance.health() == health)
}
