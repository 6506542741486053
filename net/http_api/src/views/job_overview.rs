//! Jobs as `/v1/jobs/statuses` shows them, and their actions.

use model::{Action, Job, Task, TaskGroup};
use schemars::JsonSchema;
use serde::Serialize;
use state::State;

use super::deployment::DeploymentSummary;
use super::{AllocationStatus, job_status, non_empty};

/// A job with the status of its allocations, its children and its latest deployment.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct JobOverview<'a> {
    allocs: Option<Vec<AllocationStatus<'a>>>,
    child_statuses: Option<Vec<&'a str>>,
    datacenters: &'a [String],
    group_count_sum: i64,
    #[serde(rename = "ID")]
    id: &'a str,
    is_pack: bool,
    latest_deployment: Option<DeploymentSummary<'a>>,
    modify_index: u64,
    name: &'a str,
    namespace: &'a str,
    node_pool: &'a str,
    #[serde(rename = "ParentID")]
    parent_id: &'a str,
    priority: i64,
    status: &'a str,
    stop: bool,
    submit_time: Option<i64>,
    #[serde(rename = "Type")]
    kind: &'a str,
    version: u64,
}

/// A command that can be run in a task of a job.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct JobAction<'a> {
    args: &'a [String],
    command: &'a str,
    name: &'a str,
    task_group_name: &'a str,
    task_name: &'a str,
}

impl<'a> JobOverview<'a> {
    pub(crate) fn new(state: &'a State, job: &'a Job) -> Self {
        let key = job.key();
        let children = state.job_children(&key).filter_map(|child| state.job(child));
        Self {
            allocs: non_empty(state.allocs_of_job(&key).map(|alloc| AllocationStatus::from(&**alloc))),
            child_statuses: non_empty(children.map(|child| child.status.as_str())),
            datacenters: &job.datacenters,
            group_count_sum: job.task_groups.iter().map(|group| group.count).sum(),
            id: &job.id,
            is_pack: job.meta.contains_key("pack.name"),
            latest_deployment: state.latest_deployment(&key).map(|latest| DeploymentSummary::from(&**latest)),
            modify_index: job.modify_index,
            name: &job.name,
            namespace: &job.namespace,
            node_pool: &job.node_pool,
            parent_id: &job.parent_id,
            priority: job.priority,
            status: job_status(state, job),
            stop: job.stop,
            submit_time: job.submit_time,
            kind: job.job_type.as_str(),
            version: job.version,
        }
    }
}

impl<'a> JobAction<'a> {
    pub(crate) fn new(group: &'a TaskGroup, task: &'a Task, action: &'a Action) -> Self {
        Self {
            args: &action.args,
            command: &action.command,
            name: &action.name,
            task_group_name: &group.name,
            task_name: &task.name,
        }
    }
}
