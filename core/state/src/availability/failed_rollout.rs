//! Failed rollouts that stay halted through a lower count. Another attempt would replace the stable instances that are left.
//!
//! Limits: gangs and dependent groups change their size only by moving to the new version, so their jobs always try again.

use model::{Alloc, Deployment, DeploymentStatus, Job, JobKind, needs_replacement};

use crate::State;
use crate::apply::is_same_specification;

/// The feature level from which a failed deployment goes on counting a repaired instance as unhealthy. That count keeps a lower
/// `count` from resuming its rollout.
pub(crate) const KEEPS_FAILURES: u8 = 3;

impl State {
    /// Whether a failed deployment would no longer count `alloc` among its failures if that were reported healthy.
    #[must_use]
    pub fn would_forget_failure(&self, alloc: &Alloc) -> bool {
        self.level < KEEPS_FAILURES
            && alloc.health.is_some_and(|health| health.healthy == Some(false))
            && self.deployment(alloc.deployment).is_some_and(|own| own.status == DeploymentStatus::Failed)
    }

    /// Whether the failure of `latest`, the deployment of an earlier version, still holds for `job`. One without unhealthy
    /// instances does not: it may only have lacked room, which a lower count cures.
    #[must_use]
    pub fn inherits_failure(&self, job: &Job, latest: &Deployment) -> bool {
        if !has_failed_unhealthy(job, latest) || latest.job_version >= job.version || is_coupled(job) {
            return false;
        }

        let is_at_risk = |alloc: &Alloc| {
            !alloc.desired.is_terminal()
                && self.job_version(&latest.job, alloc.job.version).is_some_and(|own| own.stable)
                && needs_replacement(&alloc.job, job, &alloc.group)
        };
        let since: Vec<_> =
            self.job_versions(&latest.job).filter(|kept| kept.version >= latest.job_version).collect();
        since.len() > 1
            && since.windows(2).all(|pair| only_lowers_counts(pair[0], pair[1]))
            && self.allocs_of_job(&latest.job).any(|alloc| is_at_risk(alloc))
    }

    /// Whether registering `job` would start a rollout of tasks that were unhealthy in `group`, and have not been deployed since.
    #[must_use]
    pub fn would_retry_failure(&self, job: &Job, group: &str) -> bool {
        let key = job.key();
        let Some((stored, latest)) = self.job(&key).zip(self.latest_deployment(&key)) else { return false };
        if self.is_halted(stored, latest) && only_lowers_counts(stored, job) {
            return false;
        }

        let has_same_tasks = |deployment: &Deployment| {
            let version = self.job_version(&key, deployment.job_version);
            deployment.job_create_index == stored.create_index
                && version.is_some_and(|version| !needs_replacement(version, job, group))
        };
        let has_succeeded = |deployment: &Deployment| deployment.status == DeploymentStatus::Successful;
        let was_unhealthy =
            |deployment: &Deployment| deployment.groups.get(group).is_some_and(|state| state.unhealthy > 0);
        self.deployments_of_job(&key)
            .filter(|deployment| {
                has_same_tasks(deployment) && (has_succeeded(deployment) || was_unhealthy(deployment))
            })
            .max_by_key(|deployment| deployment.create_index)
            .is_some_and(|deployment| !has_succeeded(deployment))
    }

    /// Whether the next version of `job` inherits the failure of `latest` if it only lowers counts.
    fn is_halted(&self, job: &Job, latest: &Deployment) -> bool {
        if latest.job_version == job.version {
            has_failed_unhealthy(job, latest) && !is_coupled(job)
        } else {
            self.inherits_failure(job, latest)
        }
    }
}

/// Whether a deployment of a service has failed with unhealthy instances.
fn has_failed_unhealthy(job: &Job, deployment: &Deployment) -> bool {
    job.kind() == JobKind::Service
        && deployment.status == DeploymentStatus::Failed
        && deployment.job_create_index == job.create_index
        && deployment.groups.values().any(|group| group.unhealthy > 0)
}

fn is_coupled(job: &Job) -> bool {
    job.task_groups.iter().any(|group| group.gang.is_some() || job.is_dependent(&group.name))
}

fn only_lowers_counts(before: &Job, after: &Job) -> bool {
    let mut groups = after.task_groups.iter().zip(&before.task_groups);
    groups.all(|(group, earlier)| group.count <= earlier.count) && differs_only_in_counts(after, before)
}

/// Whether two versions of a job are the same but for the counts of their groups.
#[must_use]
pub fn differs_only_in_counts(job: &Job, earlier: &Job) -> bool {
    let mut restored = job.clone();
    for (group, before) in restored.task_groups.iter_mut().zip(&earlier.task_groups) {
        group.count = before.count;
    }
    is_same_specification(&restored, earlier)
}
