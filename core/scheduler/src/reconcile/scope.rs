//! Input of every step of a reconciliation.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, ClientStatus, Deployment, DeploymentStatus, Eval, EvalStatus, Job, Name, Timestamp};
use state::State;

/// One job in one evaluation.
#[derive(Debug, Clone)]
pub(crate) struct Scope<'a> {
    pub(crate) snapshot: &'a State,
    pub(crate) job: &'a Arc<Job>,
    pub(crate) eval: &'a Eval,
    pub(crate) now: Timestamp,
    pub(crate) batch: bool,
    /// A newer version waits for dependencies, so every allocation keeps the version that it has.
    pub(crate) held: bool,
    /// The groups whose missing instances find no room before an update has made the others smaller.
    pub(crate) crowded: &'a BTreeSet<Name>,
    /// Deployment of the job's current version, or the failed one that it inherits.
    pub(crate) deployment: Option<Arc<Deployment>>,
    /// Deployment of an earlier version, or one that is over.
    pub(crate) old_deployment: Option<Arc<Deployment>>,
}

impl<'a> Scope<'a> {
    /// Returns the newest stable version before the job's current one.
    pub(crate) fn last_stable(&self) -> Option<&'a Arc<Job>> {
        self.snapshot.last_stable(&self.eval.job, self.job.version)
    }

    /// Whether an allocation has the job's current version.
    pub(crate) fn is_current(&self, alloc: &Alloc) -> bool {
        alloc.job.version == self.job.version && alloc.job.create_index == self.job.create_index
    }

    /// Whether a failed allocation of a service is left from before its group was last stopped or scaled to zero. Its attempts and
    /// delays are void.
    pub(crate) fn failed_before_stop(&self, alloc: &Alloc) -> bool {
        !self.batch
            && alloc.client == ClientStatus::Failed
            && !alloc.desired.is_terminal()
            && (alloc.job.create_index != self.job.create_index || self.ended_before_last_stop(alloc))
    }

    /// A new version can overtake a stop, so that an allocation runs on and fails like any other.
    fn ended_before_last_stop(&self, alloc: &Alloc) -> bool {
        let versions = || self.snapshot.job_versions(&self.eval.job);
        let stops = |job: &Job| job.stop || job.group(&alloc.group).is_some_and(|group| group.count == 0);
        let stopped_at = versions().filter(|job| stops(job)).map(|job| job.job_modify_index).max();
        let Some(stopped_at) = stopped_at.filter(|at| *at > alloc.create_index) else { return false };
        let resumed_at = versions().map(|job| job.job_modify_index).filter(|at| *at > stopped_at).min();
        let Some(resumed_at) = resumed_at.filter(|at| *at < alloc.modify_index) else { return true };

        // It was reported on since. Had it still been running, an evaluation of the stopped job would have stopped it.
        self.snapshot.evals_of_job(&self.eval.job).any(|eval| {
            eval.status == EvalStatus::Complete && (stopped_at..resumed_at).contains(&eval.snapshot_index)
        })
    }

    /// Whether a deployment of the job's current version has succeeded for a group.
    pub(crate) fn was_deployed(&self, group: &str) -> bool {
        self.snapshot.deployments_of_job(&self.eval.job).any(|deployment| {
            deployment.status == DeploymentStatus::Successful
                && (deployment.job_create_index, deployment.job_version)
                    == (self.job.create_index, self.job.version)
                && deployment.groups.contains_key(group)
        })
    }

    /// Whether the deployment waits for somebody.
    pub(crate) fn paused(&self) -> bool {
        self.deployment.as_ref().is_some_and(|deployment| {
            matches!(
                deployment.status,
                DeploymentStatus::Paused | DeploymentStatus::Pending | DeploymentStatus::Initializing
            )
        })
    }

    /// Whether the job has only been scaled in since its deployment failed. Every allocation then keeps its version.
    pub(crate) fn inherits_failure(&self) -> bool {
        self.deployment.as_ref().is_some_and(|deployment| deployment.job_version < self.job.version)
    }

    /// Whether the deployment gave up.
    pub(crate) fn failed(&self) -> bool {
        self.deployment.as_ref().is_some_and(|deployment| deployment.status == DeploymentStatus::Failed)
    }
}
