//! Deployments: which one counts, which are overtaken, which are done, and which begins.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{
    Deployment, DeploymentGroup, DeploymentId, DeploymentStatus, DeploymentUpdate, Eval, EvalTrigger, Job,
    Name, Timestamp, needs_replacement,
};
use state::State;

use super::outcome::GroupOutcome;

/// The deployments of a job before its groups are looked at.
#[derive(Debug, Clone, Default)]
pub(crate) struct Deployments {
    pub(crate) current: Option<Arc<Deployment>>,
    pub(crate) old: Option<Arc<Deployment>>,
    pub(crate) updates: Vec<DeploymentUpdate>,
    /// The current one has failed for an earlier version with higher counts.
    is_inherited: bool,
}

impl Deployments {
    /// Sorts the newest deployment of a job; `job` is none when the job is gone.
    pub(crate) fn of(snapshot: &State, eval: &Eval, job: Option<&Job>) -> Self {
        let mut found = Self::default();
        let Some(latest) = snapshot.latest_deployment(&eval.job) else { return found };
        let Some(job) = job.filter(|job| !job.stop) else {
            if latest.status.is_active() {
                found.cancel(latest, "Cancelled because job is stopped");
            }
            return found;
        };
        if snapshot.inherits_failure(job, latest) {
            found.current = Some(Arc::clone(latest));
            found.is_inherited = true;
        } else if latest.job_create_index != job.create_index || latest.job_version != job.version {
            if latest.status.is_active() {
                found.cancel(latest, "Cancelled due to newer version of job");
            }
            found.old = Some(Arc::clone(latest));
        } else if latest.status == DeploymentStatus::Successful {
            found.old = Some(Arc::clone(latest));
        } else {
            found.current = Some(Arc::clone(latest));
        }
        found
    }

    /// Returns the current one, unless it has ended.
    pub(crate) fn active(&self) -> Option<&Deployment> {
        self.current.as_deref().filter(|deployment| deployment.status.is_active())
    }

    /// Returns the running or failed deployment of the version that an evaluation submits. Whoever follows the evaluation
    /// needs its result, even if the job is unchanged and there is nothing to schedule.
    pub(crate) fn of_submission(&self, eval: &Eval) -> Option<DeploymentId> {
        let current = self.current.as_ref()?;
        let is_submission = eval.trigger == EvalTrigger::JobRegister
            || (eval.trigger == EvalTrigger::JobScaling && !self.is_inherited);
        let decides = current.status.is_active() || current.status == DeploymentStatus::Failed;
        (is_submission && decides).then_some(current.id)
    }

    fn cancel(&mut self, deployment: &Deployment, why: &str) {
        self.updates.push(update(deployment.id, DeploymentStatus::Cancelled, why));
    }
}

fn update(id: DeploymentId, status: DeploymentStatus, description: &str) -> DeploymentUpdate {
    DeploymentUpdate { id, status, description: Name::from(description) }
}

/// Creates or extends the deployment that groups want, or ends the one in which all groups are complete.
pub(crate) fn settle(
    deployments: &mut Deployments,
    eval: &Eval,
    job: &Job,
    outcomes: &mut [GroupOutcome],
    now: Timestamp,
) -> Option<Deployment> {
    let groups =
        outcomes.iter_mut().filter_map(|outcome| Some((outcome.group.clone(), outcome.deployment.take()?)));
    let groups = groups.collect::<BTreeMap<_, _>>();
    if let Some(current) = &deployments.current {
        let mut awaited = outcomes.iter().filter(|outcome| awaits_group(current, job, &outcome.group));
        let complete = !outcomes.is_empty() && awaited.all(|outcome| outcome.complete);
        if complete && current.status.is_active() {
            let done = update(current.id, DeploymentStatus::Successful, "Deployment completed successfully");
            deployments.updates.push(done);
        }
        return join(current, groups);
    }
    if groups.is_empty() {
        return None;
    }
    let mut deployment = Deployment {
        id: DeploymentId::derive(&[eval.id.0, u128::from(job.version), u128::from(job.create_index)]),
        job: eval.job.clone(),
        job_version: job.version,
        job_modify_index: job.modify_index,
        job_spec_modify_index: job.job_modify_index,
        job_create_index: job.create_index,
        groups,
        status: DeploymentStatus::Running,
        description: Name::from(""),
        eval_priority: eval.priority,
        eval: eval.id,
        create_time: now,
        modify_time: now,
        create_index: 0,
        modify_index: 0,
    };
    deployment.description = Name::from(describe(&deployment));
    Some(deployment)
}

/// Whether a deployment lasts until a group is done. A dependent group without rolling updates may be placed last, and no
/// report of its health would then end the deployment.
pub(crate) fn awaits_group(deployment: &Deployment, job: &Job, group: &str) -> bool {
    deployment.groups.contains_key(group) || !job.is_dependent(group)
}

/// Whether a dependent group has yet to begin its part of a running deployment.
pub(crate) fn is_joining(deployment: &Deployment, job: &Job, group: &str) -> bool {
    deployment.status == DeploymentStatus::Running
        && deployment.groups.get(group).is_some_and(|state| state.placed == 0)
        && job.is_dependent(group)
}

/// Returns the deployment with the targets of joining groups, if that changes it. Their canaries are known only once they are released.
pub(crate) fn join(current: &Deployment, groups: BTreeMap<Name, DeploymentGroup>) -> Option<Deployment> {
    if groups.iter().all(|(name, group)| current.groups.get(name) == Some(group)) {
        return None;
    }

    let mut deployment = current.clone();
    deployment.groups.extend(groups);
    deployment.description = Name::from(describe(&deployment));
    Some(deployment)
}

/// Whether a version restores the last stable one after a failure with `auto_revert`. Nobody is there to promote its canaries.
pub(crate) fn is_auto_revert(state: &State, job: &Job) -> bool {
    let key = job.key();
    let follows_failure = state.deployments_of_job(&key).any(|deployment| {
        (deployment.job_create_index, deployment.job_version + 1) == (job.create_index, job.version)
            && deployment.status == DeploymentStatus::Failed
            && deployment.groups.values().any(|group| group.auto_revert)
    });

    follows_failure
        && state.last_stable(&key, job.version).is_some_and(|stable| {
            job.task_groups.iter().all(|group| !needs_replacement(stable, job, &group.name))
        })
}

/// Returns the version that `auto_revert` restores if the `active` deployment of a job fails, or is restoring.
pub(crate) fn revert_target<'a>(
    state: &'a State,
    job: &Job,
    active: Option<&Deployment>,
) -> Option<&'a Arc<Job>> {
    let reverts = active.is_some_and(|active| active.groups.values().any(|group| group.auto_revert));
    state.last_stable(&job.key(), job.version).filter(|_| reverts || is_auto_revert(state, job))
}

/// The same for the deployment that the state has.
pub(crate) fn current_revert_target<'a>(state: &'a State, job: &Job) -> Option<&'a Arc<Job>> {
    let active = state.latest_deployment(&job.key()).filter(|latest| latest.status.is_active());
    revert_target(state, job, active.map(AsRef::as_ref))
}

/// The sentence about a deployment that runs.
pub(crate) fn describe(deployment: &Deployment) -> &'static str {
    if !deployment.requires_promotion() {
        return "Deployment is running";
    }
    let canaries = deployment.groups.values().filter(|group| group.desired_canaries > 0);
    if canaries.into_iter().all(|group| group.auto_promote) {
        "Deployment is running pending automatic promotion"
    } else {
        "Deployment is running but requires manual promotion"
    }
}
