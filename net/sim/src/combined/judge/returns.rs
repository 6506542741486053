//! A failed deployment neither keeps a healthy instance with data from moving, nor takes it back to an earlier version.
//!
//! This is judged at each decision, since the operator replaces failed versions before the world comes to rest.

use model::{Alloc, DeploymentStatus, JobKind, StopReason, TaskGroup};

use super::Verdict;
use crate::combined::servers::Decision;

pub(super) fn check(decision: &Decision) -> Verdict {
    let Decision { date, state, outcome, .. } = decision;
    let (plan, key) = (&outcome.plan, &outcome.plan.job);
    let Some((job, deployment)) = state.job(key).zip(state.latest_deployment(key)) else { return Ok(()) };
    let group = &job.task_groups[0];
    let has_failed = deployment.status == DeploymentStatus::Failed
        && (deployment.job_create_index, deployment.job_version) == (job.create_index, job.version)
        && deployment.groups.values().all(|group| group.promoted || group.desired_canaries == 0);
    let serves = job.kind() == JobKind::Service && !job.stop && state.held_groups(key).is_none();
    if !has_failed || !serves || !group.is_stateful() || group.gang.is_some() {
        return Ok(());
    }

    let moves = |alloc: &Alloc| {
        alloc.reason == StopReason::Migrating
            || plan.stops.iter().any(|stop| stop.id == alloc.id && stop.reason == StopReason::Migrating)
    };
    let stands_for_instance = |alloc: &Alloc| {
        let mut namesakes =
            state.allocs_of_job(key).filter(|other| other.index == alloc.index && other.id != alloc.id);
        alloc.job.create_index == job.create_index
            && i64::from(alloc.index) < group.count
            && alloc.next.is_none()
            && alloc.health.is_some_and(|health| health.healthy == Some(true) && !health.canary)
            && namesakes.all(|other| other.desired.is_terminal() && other.create_index < alloc.create_index)
    };
    let waits = !outcome.eval.failed.is_empty() || state.nodes().any(|node| node.awaited);
    let awaits_client = |alloc: &Alloc| {
        let stops_itself = alloc.task_group().and_then(TaskGroup::stop_on_client_after).is_some();
        (stops_itself && !alloc.client_terminal()) || state.awaits_disk_of(*date, alloc)
    };
    for alloc in state.allocs_of_job(key).filter(|alloc| moves(alloc) && stands_for_instance(alloc)) {
        match plan.placements.iter().find(|run| run.placements.iter().any(|new| new.index == alloc.index)) {
            Some(run) if run.job_version < alloc.job.version => {
                return Err(format!("downgrade: {} returns as version {}", alloc.name(), run.job_version));
            }
            None if !waits && !awaits_client(alloc) => {
                return Err(format!("no progress: {} is neither moved nor queued", alloc.name()));
            }
            Some(_) | None => {}
        }
    }
    Ok(())
}
