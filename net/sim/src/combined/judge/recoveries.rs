//! An instance whose check has failed stays unavailable until that has passed for `min_healthy_time`, but is protected like a
//! healthy one meanwhile (`help job-files`, "Staying available").

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, AllocId, ClientStatus, JobKind, Nanos, NodeStatus, RunState, ServiceHealth, Timestamp};
use state::{Change, Command, State};

use super::Verdict;
use crate::combined::servers::Commit;

/// The `min_healthy_time` of all jobs.
const MIN_HEALTHY: Nanos = Nanos::from_secs(5);
/// The longest time between a decision and its entry.
const DECISION: Nanos = Nanos::from_millis(500);

/// The servers' date of each instance's last recovery.
#[derive(Default)]
pub(super) struct Recoveries(BTreeMap<AllocId, Timestamp>);

impl Recoveries {
    pub(super) fn observe(&mut self, commit: &Commit) {
        let Commit { before, after, command, .. } = commit;
        self.0.retain(|_, at| after.now.since(*at) < MIN_HEALTHY && *at <= after.now);
        for change in &commit.applied.changes {
            if let Change::Alloc { alloc, .. } = change
                && before.alloc(alloc.id).is_some_and(|alloc| is_settled(alloc))
                && (reports(before, alloc.id, ServiceHealth::Critical) || brings_failure(command, alloc.id))
                && reports(after, alloc.id, ServiceHealth::Passing)
            {
                self.0.insert(alloc.id, after.now);
            }
        }
    }

    /// Whether `other` has recovered too recently to stand in for `taken`. For an unhealthy instance, any that runs will do,
    /// and recovered ones do not wait for each other.
    pub(super) fn is_too_recent(&self, other: &Alloc, taken: &Alloc) -> bool {
        is_settled(taken) && !self.0.contains_key(&taken.id) && self.0.contains_key(&other.id)
    }

    /// Fails if an entry takes a recovered instance while new ones that are not healthy yet use up the `limit`.
    pub(super) fn check_protection(&self, commit: &Commit, id: AllocId, limit: usize) -> Verdict {
        let (state, now) = (&commit.before, commit.after.now);
        let Some(taken) = state.alloc(id).filter(|taken| is_at_work(state, taken)) else { return Ok(()) };
        if self.0.get(&id).is_none_or(|at| now.since(*at) < DECISION) {
            return Ok(());
        }

        let key = taken.job_key();
        let is_new = |other: &&Arc<Alloc>| {
            !other.is_terminal()
                && !other.is_canary()
                && other.health.is_none_or(|health| health.healthy.is_none())
                && !other.was_updated_in_place()
                && state.job(&key).is_some_and(|job| job.version == other.job.version)
                && (DECISION..MIN_HEALTHY).contains(&now.since(other.create_time))
        };
        let new = state.allocs_of_job(&key).filter(is_new).count();
        if new >= limit.max(1) {
            let (name, id) = (taken.name(), id.short());
            return Err(format!(
                "limit exceeded: {name} ({id}) is stopped after its recovery, beside {new} new instances with a limit of {limit}"
            ));
        }
        Ok(())
    }
}

/// Whether an entry reports a failing check. It may have the report of the recovery too.
fn brings_failure(command: &Command, alloc: AllocId) -> bool {
    let Command::UpdateAllocs { updates, .. } = command else { return false };
    let mut services =
        updates.iter().filter(|update| update.id == alloc).flat_map(|update| &update.services[..]);
    services.any(|service| service.health() == ServiceHealth::Critical)
}

fn is_settled(alloc: &Alloc) -> bool {
    alloc.health.is_some_and(|health| health.healthy == Some(true)) && alloc.restart().is_none()
}

/// Whether the servers know of no fault of a service's instance that is stopped by itself.
fn is_at_work(state: &State, alloc: &Alloc) -> bool {
    alloc.job.kind() == JobKind::Service
        && alloc.gang().is_none()
        && !alloc.is_canary()
        && !alloc.transition().should_migrate()
        && is_settled(alloc)
        && alloc.client == ClientStatus::Running
        && alloc.tasks.values().all(|task| task.state == RunState::Running)
        && state.node(alloc.node).is_some_and(|node| node.status == NodeStatus::Ready)
        && reports(state, alloc.id, ServiceHealth::Passing)
}

fn reports(state: &State, alloc: AllocId, health: ServiceHealth) -> bool {
    state.services_of_alloc(alloc).iter().any(|service| service.instance.health() == health)
}
