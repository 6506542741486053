//! After a system job's deployment has failed, the other nodes keep their version (`help differences`), and nodes that lack the
//! job get the last stable one (`help upgrading`).
//!
//! Limits: placements of groups with data are not judged, since these may not go back to an earlier version.

use model::{DeploymentStatus, JobKind, StopReason, needs_replacement};

use super::Verdict;
use crate::combined::job_file::GROUP;
use crate::combined::servers::Decision;

pub(super) fn check(decision: &Decision) -> Verdict {
    let Decision { state, outcome, .. } = decision;
    let (plan, key) = (&outcome.plan, &outcome.plan.job);
    let Some((job, deployment)) = state.job(key).zip(state.latest_deployment(key)) else { return Ok(()) };
    let has_failed = deployment.status == DeploymentStatus::Failed
        && (deployment.job_create_index, deployment.job_version) == (job.create_index, job.version);
    if !has_failed || job.kind() != JobKind::System || job.stop || state.held_groups(key).is_some() {
        return Ok(());
    }

    if let Some(stop) = plan.stops.iter().find(|stop| stop.reason == StopReason::Updating) {
        return Err(format!("failed version spreads: {} replaces {}", job.id, stop.id.short()));
    }

    let last = state.job_versions(key).rfind(|version| version.stable || version.stop);
    let can_go_back = !job.task_groups[0].is_stateful()
        && last.is_some_and(|last| !last.stop && needs_replacement(last, job, GROUP));
    if can_go_back && plan.placements.iter().any(|run| run.job_version == job.version) {
        return Err(format!(
            "failed version spreads: a vacant node gets version {} of {}",
            job.version, job.id
        ));
    }
    Ok(())
}
