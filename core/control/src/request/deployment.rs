//! Requests about deployments: fail, pause, promote, and the health of their allocations.

use std::sync::Arc;

use model::{
    AllocId, Deployment, DeploymentGroup, DeploymentId, DeploymentStatus, DeploymentUpdate, EvalId,
    EvalTrigger, Job, Name, Timestamp,
};
use state::availability::{Condition, Wait};
use state::{Command, State};

use super::job::eval_of;
use super::{Operation, RequestError, admit};

/// The command that fails a deployment by hand; with `auto_revert` its job goes back to the last stable version.
///
/// # Errors
/// The deployment is not there, or is over.
pub fn fail_deployment(
    state: &State,
    now: Timestamp,
    id: DeploymentId,
    eval: EvalId,
) -> Result<Command, RequestError> {
    let deployment = state.deployment(id).ok_or(RequestError::DeploymentNotFound(id))?;
    if !deployment.status.is_active() {
        return Err(RequestError::DeploymentTerminal { verb: "fail" });
    }
    Ok(fail(state, now, deployment, "Deployment marked as failed", eval))
}

/// The command that fails a deployment for `reason`, and takes its version back if a group asks for that.
pub(crate) fn fail(
    state: &State,
    now: Timestamp,
    deployment: &Deployment,
    reason: &str,
    eval: EvalId,
) -> Command {
    // What was registered or stopped meanwhile is not taken back.
    let current = state.job(&deployment.job).filter(|job| job.version == deployment.job_version && !job.stop);
    let reverts = current.is_some() && deployment.groups.values().any(|group| group.auto_revert);
    let stable = state.last_stable(&deployment.job, deployment.job_version).filter(|_| reverts);
    // A version that was taken back and fails as well would be taken back for ever.
    let same =
        |stable: &&Arc<Job>| current.is_some_and(|current| state::is_same_specification(stable, current));
    let (job, description) = match stable {
        // Nomad names the present version here, not the stable one.
        Some(stable) if same(&stable) => {
            let version = deployment.job_version;
            let why = "as current job has same specification";
            (None, format!("{reason} - not rolling back to stable job version {version} {why}"))
        }
        Some(stable) => match admit(state, Job::clone(stable), Operation::AutoRevert) {
            Ok(job) => {
                (Some(job.into_job()), format!("{reason} - rolling back to job version {}", stable.version))
            }
            Err(error) => {
                (None, format!("{reason} - not rolling back to job version {}: {error}", stable.version))
            }
        },
        None if reverts => (None, format!("{reason} - no stable job version to auto revert to")),
        None => (None, reason.to_owned()),
    };
    let update = DeploymentUpdate {
        id: deployment.id,
        status: DeploymentStatus::Failed,
        description: Name::from(description),
    };
    let eval = follow_up(state, now, deployment.id, eval);
    Command::SetDeploymentStatus { update, job: job.map(Box::new), eval }
}

/// The command that halts a deployment (`pause`), or lets it go on.
///
/// # Errors
/// The deployment is not there, or is over.
pub fn pause_deployment(
    state: &State,
    now: Timestamp,
    id: DeploymentId,
    pause: bool,
    eval: EvalId,
) -> Result<Command, RequestError> {
    if pause {
        return change(state, now, id, None, DeploymentStatus::Paused, "Deployment is paused", "pause");
    }
    change(state, now, id, Some(eval), DeploymentStatus::Running, "Deployment is running", "resume")
}

/// The command that promotes canaries of all groups, or of some.
///
/// # Errors
/// The deployment is not there, or is over. Whether its canaries are healthy is checked by `apply`.
pub fn promote_deployment(
    state: &State,
    now: Timestamp,
    id: DeploymentId,
    groups: Option<Vec<Name>>,
    eval: EvalId,
) -> Result<Command, RequestError> {
    let deployment = state.deployment(id).ok_or(RequestError::DeploymentNotFound(id))?;
    if !deployment.status.is_active() {
        return Err(RequestError::DeploymentTerminal { verb: "promote" });
    }
    let mut chosen =
        deployment.groups.iter().filter(|(name, _)| groups.as_ref().is_none_or(|names| names.contains(name)));
    if let Some(canary) = chosen.find_map(|(_, group)| broken_canary(state, group)) {
        return Err(RequestError::BrokenCanary(canary.to_string()));
    }
    Ok(Command::PromoteDeployment { id, groups, eval: follow_up(state, now, id, eval) })
}

/// Returns a canary that was healthy, and has crashed or fails its checks now.
pub(crate) fn broken_canary<'a>(state: &'a State, group: &DeploymentGroup) -> Option<Wait<'a>> {
    let live =
        group.placed_canaries.iter().filter_map(|id| state.alloc(*id)).filter(|alloc| !alloc.is_terminal());
    live.filter(|alloc| alloc.health.is_some_and(|health| health.canary && health.healthy == Some(true)))
        .find_map(|alloc| {
            let condition = Condition::of(state, state.now, alloc);
            condition.is_broken().then_some(Wait::Instance(alloc, condition))
        })
}

/// The command that says by hand which allocations of a deployment are healthy and which are not.
///
/// # Errors
/// The deployment is not there, or is over. Whether the allocations belong to it is checked by `apply`.
pub fn set_alloc_health(
    state: &State,
    now: Timestamp,
    id: DeploymentId,
    healthy: Vec<AllocId>,
    unhealthy: Vec<AllocId>,
    eval: EvalId,
) -> Result<Command, RequestError> {
    let deployment = state.deployment(id).ok_or(RequestError::DeploymentNotFound(id))?;
    if !deployment.status.is_active() {
        return Err(RequestError::DeploymentTerminal { verb: "set health of allocations for a" });
    }
    let eval = follow_up(state, now, id, eval);
    // What unhealthy ones mean for the deployment is decided by the leader, as for those that clients report.
    Ok(Command::SetAllocHealth { deployment: id, healthy, unhealthy, update: None, job: None, eval })
}

fn change(
    state: &State,
    now: Timestamp,
    id: DeploymentId,
    eval: Option<EvalId>,
    status: DeploymentStatus,
    description: &str,
    verb: &'static str,
) -> Result<Command, RequestError> {
    let deployment = state.deployment(id).ok_or(RequestError::DeploymentNotFound(id))?;
    if !deployment.status.is_active() {
        return Err(RequestError::DeploymentTerminal { verb });
    }
    let eval = eval.and_then(|eval| follow_up(state, now, id, eval));
    let update = DeploymentUpdate { id, status, description: Name::from(description) };
    Ok(Command::SetDeploymentStatus { update, job: None, eval })
}

/// The evaluation that goes on after a change of a deployment; none when its job is gone.
pub(crate) fn follow_up(
    state: &State,
    now: Timestamp,
    id: DeploymentId,
    eval: EvalId,
) -> Option<Box<model::Eval>> {
    let deployment = state.deployment(id)?;
    let job = state.job(&deployment.job)?;
    let mut eval = eval_of(now, eval, job, EvalTrigger::DeploymentWatcher);
    eval.priority = deployment.eval_priority.max(1);
    eval.deployment = id;
    Some(Box::new(eval))
}
