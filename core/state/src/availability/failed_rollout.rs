//! Failed rollouts that stay halted through a lower count. Another attempt would replace the stable instances that are left.
//!
//! Limits: gangs and dependent groups change their size only by moving to the new version, so their jobs always try again.

use model::{Alloc, Deployment, DeploymentStatus, Job, JobKind, TaskGroup, needs_replacement};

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
        let has_failed = latest.status == DeploymentStatus::Failed
            && latest.job_create_index == job.create_index
            && latest.job_version < job.version
            && latest.groups.values().any(|group| group.unhealthy > 0);
        let is_coupled = |group: &TaskGroup| group.gang.is_some() || job.is_dependent(&group.name);
        if !has_failed || job.kind() != JobKind::Service || job.task_groups.iter().any(is_coupled) {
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
}

fn only_lowers_counts(before: &Job, after: &Job) -> bool {
    let mut restored = after.clone();
    for (group, earlier) in restored.task_groups.iter_mut().zip(&before.task_groups) {
        group.count = group.count.max(earlier.count);
    }
    is_same_specification(&restored, before)
}
