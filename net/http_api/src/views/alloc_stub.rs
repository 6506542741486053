//! Allocations as lists show them.

use std::borrow::Cow;

use model::Alloc;
use schemars::JsonSchema;
use serde::Serialize;

use super::Id;
use super::alloc_parts::{
    AllocDeploymentStatus, DesiredTransition, RescheduleHistory, client_description, desired_description,
    preempted,
};
use super::alloc_resources::AllocatedResources;
use super::task_state::TaskStatesView;

/// The optional parts of a stub.
#[derive(Clone, Copy)]
pub(crate) struct StubParts {
    pub(crate) resources: bool,
    pub(crate) task_states: bool,
}

/// An allocation in a list.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct AllocationStub<'a> {
    #[serde(rename = "ID")]
    id: Id,
    #[serde(rename = "EvalID")]
    pub(crate) eval_id: Id,
    name: String,
    namespace: &'a str,
    #[serde(rename = "NodeID")]
    node_id: Id,
    node_name: &'a str,
    #[serde(rename = "JobID")]
    job_id: &'a str,
    job_type: &'a str,
    job_version: u64,
    task_group: &'a str,
    desired_status: &'a str,
    desired_description: String,
    client_status: &'a str,
    client_description: Cow<'a, str>,
    desired_transition: DesiredTransition,
    task_states: TaskStatesView<'a>,
    deployment_status: Option<AllocDeploymentStatus>,
    #[serde(rename = "FollowupEvalID")]
    followup_eval_id: Id,
    next_allocation: Id,
    reschedule_tracker: Option<RescheduleHistory>,
    preempted_allocations: Option<Vec<Id>>,
    preempted_by_allocation: Id,
    create_index: u64,
    modify_index: u64,
    create_time: i64,
    modify_time: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    allocated_resources: Option<AllocatedResources<'a>>,
}

/// An allocation in the status of its job.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct AllocationStatus<'a> {
    client_status: &'a str,
    deployment_status: AllocHealth,
    #[serde(rename = "FollowupEvalID")]
    followup_eval_id: Id,
    group: &'a str,
    has_paused_task: bool,
    #[serde(rename = "ID")]
    id: Id,
    job_version: u64,
    #[serde(rename = "NodeID")]
    node_id: Id,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct AllocHealth {
    canary: bool,
    healthy: Option<bool>,
}

impl StubParts {
    pub(crate) const USUAL: Self = Self { resources: false, task_states: true };
}

impl<'a> AllocationStub<'a> {
    pub(crate) fn new(alloc: &'a Alloc, parts: StubParts) -> Self {
        Self {
            id: Id(alloc.id.0),
            eval_id: Id(alloc.eval.0),
            name: alloc.name(),
            namespace: &alloc.job.namespace,
            node_id: Id(alloc.node.0),
            node_name: &alloc.node_name,
            job_id: &alloc.job.id,
            job_type: alloc.job.job_type.as_str(),
            job_version: alloc.job.version,
            task_group: &alloc.group,
            desired_status: alloc.desired.as_str(),
            desired_description: desired_description(alloc),
            client_status: alloc.client.as_str(),
            client_description: client_description(alloc),
            desired_transition: alloc.transition().into(),
            task_states: if parts.task_states {
                TaskStatesView::from(&*alloc.tasks)
            } else {
                TaskStatesView::default()
            },
            deployment_status: alloc.health.map(Into::into),
            followup_eval_id: Id(alloc.followup_eval.0),
            next_allocation: Id(alloc.next.0),
            reschedule_tracker: alloc.reschedule().map(Into::into),
            preempted_allocations: preempted(alloc),
            preempted_by_allocation: Id(alloc.rare.as_ref().map_or(0, |rare| rare.preempted_by.0)),
            create_index: alloc.create_index,
            modify_index: alloc.modify_index,
            create_time: alloc.create_time.0,
            modify_time: alloc.modify_time.0,
            allocated_resources: parts.resources.then(|| alloc.into()),
        }
    }
}

impl<'a> From<&'a Alloc> for AllocationStatus<'a> {
    fn from(alloc: &'a Alloc) -> Self {
        Self {
            client_status: alloc.client.as_str(),
            deployment_status: AllocHealth {
                canary: alloc.health.is_some_and(|health| health.canary),
                healthy: alloc.health.and_then(|health| health.healthy),
            },
            followup_eval_id: Id(alloc.followup_eval.0),
            group: &alloc.group,
            has_paused_task: false,
            id: Id(alloc.id.0),
            job_version: alloc.job.version,
            node_id: Id(alloc.node.0),
        }
    }
}
