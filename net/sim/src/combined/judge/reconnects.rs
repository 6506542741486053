//! Until a rollout has succeeded, an instance that comes back from a disconnected client only gives way to one that works, and with
//! `keep_original` and a sticky disk only to other tasks (`help job-files`, "Disconnected clients").

use model::{
    Alloc, ClientStatus, DeploymentStatus, Job, JobKind, ReconcileRule, StopReason, needs_replacement,
};

use super::Verdict;
use super::data::is_reconnecting;
use crate::combined::job_file::GROUP;
use crate::combined::servers::Decision;

pub(super) fn check(decision: &Decision) -> Verdict {
    let Decision { state, outcome, .. } = decision;
    let (plan, key) = (&outcome.plan, &outcome.plan.job);
    let Some((job, deployment)) = state.job(key).zip(state.latest_deployment(key)) else { return Ok(()) };
    let is_rolling_out = !job.stable
        && deployment.status != DeploymentStatus::Successful
        && (deployment.job_create_index, deployment.job_version) == (job.create_index, job.version);
    if !is_rolling_out || job.kind() != JobKind::Service || job.stop || state.held_groups(key).is_some() {
        return Ok(());
    }

    let is_overtaken = |alloc: &Alloc| {
        let mut later = state.job_versions(key).filter(|later| later.version > alloc.job.version);
        later.any(|later| later.stable && needs_replacement(&alloc.job, later, GROUP))
    };
    let has_returned = |alloc: &Alloc| {
        is_reconnecting(alloc)
            && !is_overtaken(alloc)
            && (alloc.client, alloc.job.create_index) == (ClientStatus::Running, job.create_index)
            && !(alloc.is_terminal() || alloc.is_canary())
            && !(alloc.transition().should_migrate() || alloc.transition().should_reschedule())
            && i64::from(alloc.index) < job.task_groups[0].count
    };
    let dropped = plan.stops.iter().filter(|stop| stop.reason == StopReason::NotNeeded);
    for alloc in dropped.filter_map(|stop| state.alloc(stop.id)).filter(|alloc| has_returned(alloc)) {
        let rivals: Vec<_> = state
            .allocs_of_job(key)
            .filter(|other| other.index == alloc.index && other.id != alloc.id && !other.is_terminal())
            .collect();
        if rivals.is_empty() {
            return Err(format!(
                "outage: {} is stopped on its return, and nothing has its place",
                alloc.name()
            ));
        }

        let is_stand_in = |other: &Alloc| {
            other.is_canary()
                || (other.previous == alloc.id && !needs_replacement(&alloc.job, &other.job, GROUP))
        };
        if keeps_own_disk(job, alloc) && rivals.iter().all(|other| is_stand_in(other)) {
            return Err(format!("data is lost: {} gives way despite keep_original", alloc.name()));
        }
    }
    Ok(())
}

fn keeps_own_disk(job: &Job, alloc: &Alloc) -> bool {
    let rule = job.group(&alloc.group).and_then(|group| group.disconnect.as_ref()?.reconcile.known());
    alloc.sticky_disk().is_some() && rule == Some(ReconcileRule::KeepOriginal)
}
