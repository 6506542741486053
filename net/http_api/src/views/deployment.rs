//! Deployments.

use std::borrow::Cow;
use std::collections::BTreeMap;

use model::{Deployment, DeploymentGroup, DeploymentId, DeploymentStatus, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;
use state::State;

use super::{Id, Lazy, Text, Time, non_empty};

/// The rollout of one version of a job.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct DeploymentDetails<'a> {
    create_index: u64,
    create_time: i64,
    eval_priority: u8,
    #[serde(rename = "ID")]
    id: Text<DeploymentId>,
    is_multiregion: bool,
    job_create_index: u64,
    #[serde(rename = "JobID")]
    job_id: &'a str,
    job_modify_index: u64,
    job_spec_modify_index: u64,
    job_version: u64,
    modify_index: u64,
    modify_time: i64,
    namespace: &'a str,
    status: &'a str,
    status_description: Cow<'a, str>,
    task_groups: Lazy<'a, Deployment, DeployedGroups<'a>>,
}

/// A deployment in the status of its job.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct DeploymentSummary<'a> {
    all_auto_promote: bool,
    #[serde(rename = "ID")]
    id: Text<DeploymentId>,
    is_active: bool,
    job_version: u64,
    requires_promotion: bool,
    status: &'a str,
    status_description: &'a str,
}

#[derive(Serialize, JsonSchema)]
#[serde(transparent)]
struct DeployedGroups<'a>(BTreeMap<&'a str, DeploymentProgress>);

/// The progress of one task group.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct DeploymentProgress {
    auto_promote: bool,
    auto_revert: bool,
    desired_canaries: u32,
    desired_total: u32,
    healthy_allocs: u32,
    placed_allocs: u32,
    placed_canaries: Option<Vec<Id>>,
    progress_deadline: i64,
    promoted: bool,
    require_progress_by: Time,
    unhealthy_allocs: u32,
}

impl<'a> From<&'a Deployment> for DeploymentDetails<'a> {
    fn from(deployment: &'a Deployment) -> Self {
        Self {
            create_index: deployment.create_index,
            create_time: deployment.create_time.0,
            eval_priority: deployment.eval_priority,
            id: Text(deployment.id),
            is_multiregion: false,
            job_create_index: deployment.job_create_index,
            job_id: &deployment.job.id,
            job_modify_index: deployment.job_modify_index,
            job_spec_modify_index: deployment.job_spec_modify_index,
            job_version: deployment.job_version,
            modify_index: deployment.modify_index,
            modify_time: deployment.modify_time.0,
            namespace: &deployment.job.namespace,
            status: deployment.status.as_str(),
            status_description: Cow::Borrowed(&deployment.description),
            task_groups: Lazy::new(deployment),
        }
    }
}

impl<'a> DeploymentDetails<'a> {
    /// Returns a deployment whose description names the instance that it waits for.
    pub(crate) fn with_wait(state: &State, deployment: &'a Deployment) -> Self {
        let mut view = Self::from(deployment);
        if let Some(cause) = state.deployment_wait(deployment) {
            view.status_description = format!("{} but waits for {cause}", deployment.description).into();
        }
        view
    }
}

impl<'a> From<&'a Deployment> for DeploymentSummary<'a> {
    fn from(deployment: &'a Deployment) -> Self {
        let is_active = deployment.status.is_active();
        Self {
            all_auto_promote: is_active
                && deployment.groups.values().all(|group| group.auto_promote || group.desired_canaries == 0),
            id: Text(deployment.id),
            is_active,
            job_version: deployment.job_version,
            requires_promotion: deployment.requires_promotion(),
            status: deployment.status.as_str(),
            status_description: &deployment.description,
        }
    }
}

impl<'a> From<&'a Deployment> for DeployedGroups<'a> {
    fn from(deployment: &'a Deployment) -> Self {
        let progress = |group: &DeploymentGroup| DeploymentProgress {
            auto_promote: group.auto_promote,
            auto_revert: group.auto_revert,
            desired_canaries: group.desired_canaries,
            desired_total: group.desired_total,
            healthy_allocs: group.healthy,
            placed_allocs: group.placed,
            placed_canaries: non_empty(group.placed_canaries.iter().map(|id| Id(id.0))),
            progress_deadline: group.progress_deadline.0,
            promoted: group.promoted,
            require_progress_by: Time(progress_by(deployment, group)),
            unhealthy_allocs: group.unhealthy,
        };
        Self(deployment.groups.iter().map(|(name, group)| (&**name, progress(group))).collect())
    }
}

/// Returns a group's progress deadline. A pause restarts the period, but the state records that only on resuming.
fn progress_by(deployment: &Deployment, group: &DeploymentGroup) -> Timestamp {
    if deployment.status == DeploymentStatus::Paused && !group.require_progress_by.is_never() {
        deployment.modify_time + group.progress_deadline
    } else {
        group.require_progress_by
    }
}

#[cfg(test)]
mod tests {
    use model::Nanos;

    use super::*;

    #[test]
    fn a_pause_moves_the_progress_deadline_of_what_was_placed() {
        let at = |minutes: i64| Timestamp(1) + Nanos::from_mins(minutes);
        let shown = |status: DeploymentStatus, by: Timestamp| {
            let mut one =
                Deployment { status, modify_time: at(4), ..testkit::deployment(1, &testkit::job("web")) };
            for group in one.groups.values_mut() {
                (group.progress_deadline, group.require_progress_by) = (Nanos::from_mins(10), by);
            }
            DeployedGroups::from(&one).0["web"].require_progress_by
        };
        assert_eq!(shown(DeploymentStatus::Running, at(10)), Time(at(10)));
        assert_eq!(shown(DeploymentStatus::Paused, at(10)), Time(at(14)));
        assert_eq!(shown(DeploymentStatus::Paused, Timestamp::NEVER), Time(Timestamp::NEVER));
    }
}
