//! Deployments.

use model::{Deployment, DeploymentGroup, DeploymentStatus, Timestamp};
use serde_json::{Map, Value, json};
use state::State;

use super::{list, time};

/// One deployment.
#[must_use]
pub fn deployment(deployment: &Deployment) -> Value {
    let groups: Map<String, Value> = deployment
        .groups
        .iter()
        .map(|(name, progress)| (name.to_string(), group(deployment, progress)))
        .collect();
    json!({
        "CreateIndex": deployment.create_index, "CreateTime": deployment.create_time.0,
        "EvalPriority": deployment.eval_priority, "ID": deployment.id.to_string(), "IsMultiregion": false,
        "JobCreateIndex": deployment.job_create_index, "JobID": &*deployment.job.id,
        "JobModifyIndex": deployment.job_modify_index,
        "JobSpecModifyIndex": deployment.job_spec_modify_index, "JobVersion": deployment.job_version,
        "ModifyIndex": deployment.modify_index, "ModifyTime": deployment.modify_time.0,
        "Namespace": &*deployment.job.namespace, "Status": deployment.status.as_str(),
        "StatusDescription": &*deployment.description, "TaskGroups": groups,
    })
}

/// One deployment, whose description names the instance that it waits for.
#[must_use]
pub fn deployment_with_wait(state: &State, shown: &Deployment) -> Value {
    let mut view = deployment(shown);
    if let Some(cause) = state.deployment_wait(shown) {
        view["StatusDescription"] = format!("{} but waits for {cause}", shown.description).into();
    }
    view
}

/// Renders the summary of a deployment that is shown with its job.
#[must_use]
pub fn deployment_status(deployment: &Deployment) -> Value {
    let active = deployment.status.is_active();
    json!({
        "AllAutoPromote": active && deployment.groups.values().all(|group| {
            group.auto_promote || group.desired_canaries == 0
        }),
        "ID": deployment.id.to_string(), "IsActive": active, "JobVersion": deployment.job_version,
        "RequiresPromotion": deployment.requires_promotion(), "Status": deployment.status.as_str(),
        "StatusDescription": &*deployment.description,
    })
}

/// Returns a group's progress deadline. A pause restarts the period, but the state records that only on resuming.
fn progress_by(deployment: &Deployment, group: &DeploymentGroup) -> Timestamp {
    if deployment.status == DeploymentStatus::Paused && !group.require_progress_by.is_never() {
        deployment.modify_time + group.progress_deadline
    } else {
        group.require_progress_by
    }
}

fn group(deployment: &Deployment, group: &DeploymentGroup) -> Value {
    json!({
        "AutoPromote": group.auto_promote, "AutoRevert": group.auto_revert,
        "DesiredCanaries": group.desired_canaries, "DesiredTotal": group.desired_total,
        "HealthyAllocs": group.healthy, "PlacedAllocs": group.placed,
        "PlacedCanaries": list(group.placed_canaries.iter().map(|id| id.to_string().into()).collect()),
        "ProgressDeadline": group.progress_deadline.0, "Promoted": group.promoted,
        "RequireProgressBy": time(progress_by(deployment, group)), "UnhealthyAllocs": group.unhealthy,
    })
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
            deployment(&one)["TaskGroups"]["web"]["RequireProgressBy"].clone()
        };
        assert_eq!(shown(DeploymentStatus::Running, at(10)), time(at(10)));
        assert_eq!(shown(DeploymentStatus::Paused, at(10)), time(at(14)));
        assert_eq!(shown(DeploymentStatus::Paused, Timestamp::NEVER), Value::Null);
    }
}
