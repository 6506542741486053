//! During a rollout, moving instances with data get the new version only within `max_parallel` (`help job-files`).

use model::{Alloc, DeploymentStatus, JobKind, StopReason, needs_replacement};

use super::Verdict;
use crate::combined::servers::Decision;

pub(super) fn check(decision: &Decision) -> Verdict {
    let Decision { state, outcome, .. } = decision;
    let (plan, key) = (&outcome.plan, &outcome.plan.job);
    let Some((job, deployment)) = state.job(key).zip(state.latest_deployment(key)) else { return Ok(()) };
    let group = &job.task_groups[0];
    let is_rolling = deployment.status == DeploymentStatus::Running
        && (deployment.job_create_index, deployment.job_version) == (job.create_index, job.version);
    let has_data = job.kind() == JobKind::Service && group.is_stateful() && group.gang.is_none();
    let Some(update) = group.update.as_ref().filter(|_| is_rolling && has_data) else { return Ok(()) };

    let leaves_stable_version = |alloc: &Alloc| {
        let own =
            state.job_version(key, alloc.job.version).filter(|_| alloc.job.create_index == job.create_index);
        own.is_some_and(|own| own.stable && needs_replacement(own, job, &group.name))
            && plan.stops.iter().any(|stop| stop.id == alloc.id && stop.reason == StopReason::Migrating)
    };
    let new =
        plan.placements.iter().filter(|run| run.job_version == job.version).flat_map(|run| &run.placements);
    let updated = new
        .filter(|placement| !placement.canary)
        .filter_map(|placement| state.alloc(placement.rare.as_ref()?.previous))
        .filter(|previous| leaves_stable_version(previous))
        .count();
    if i64::try_from(updated).is_ok_and(|updated| updated <= update.max_parallel) {
        return Ok(());
    }
    Err(format!("limit exceeded: {updated} instances of {} move onto version {}", job.id, job.version))
}
