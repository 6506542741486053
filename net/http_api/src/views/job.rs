//! Stubs and summaries of jobs. Jobs themselves are documents.

use std::collections::BTreeMap;

use api::view::UnmetDependency;
use model::{GroupSummary, Job, JobKey, JobKind, JobStatus, Name};
use schemars::JsonSchema;
use serde::Serialize;
use state::State;
use state::tables::JobSummary;

use super::Doc;

/// A job in a list.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct JobListEntry<'a> {
    create_index: u64,
    datacenters: &'a [String],
    #[serde(rename = "ID")]
    id: &'a str,
    job_modify_index: u64,
    job_summary: Option<JobCounts<'a>>,
    modify_index: u64,
    multiregion: (),
    name: &'a str,
    namespace: &'a str,
    node_pool: &'a str,
    parameterized_job: bool,
    #[serde(rename = "ParentID")]
    parent_id: &'a str,
    periodic: bool,
    priority: i64,
    status: &'a str,
    status_description: &'a str,
    stop: bool,
    submit_time: Option<i64>,
    #[serde(rename = "Type")]
    kind: &'a str,
    /// Only with `meta=true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    meta: Option<&'a BTreeMap<String, String>>,
}

/// The numbers of a job's allocations and children by status.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct JobCounts<'a> {
    children: ChildJobCounts,
    create_index: u64,
    #[serde(rename = "JobID")]
    job_id: Name,
    modify_index: u64,
    namespace: Name,
    summary: BTreeMap<&'a str, GroupAllocCounts>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct ChildJobCounts {
    dead: u32,
    pending: u32,
    running: u32,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct GroupAllocCounts {
    complete: u32,
    failed: u32,
    lost: u32,
    queued: u32,
    running: u32,
    starting: u32,
    unknown: u32,
}

impl<'a> JobListEntry<'a> {
    pub(crate) fn new(state: &'a State, job: &'a Job, with_meta: bool) -> Self {
        let key = job.key();
        Self {
            create_index: job.create_index,
            datacenters: &job.datacenters,
            id: &job.id,
            job_modify_index: job.job_modify_index,
            job_summary: state.job_summary(&key).map(|summary| JobCounts::new(&key, summary)),
            modify_index: job.modify_index,
            multiregion: (),
            name: &job.name,
            namespace: &job.namespace,
            node_pool: &job.node_pool,
            parameterized_job: job.is_parameterized(),
            parent_id: &job.parent_id,
            periodic: job.is_periodic(),
            priority: job.priority,
            status: job_status(state, job),
            status_description: &job.status_description,
            stop: job.stop,
            submit_time: job.submit_time,
            kind: job.job_type.as_str(),
            meta: (with_meta && !job.meta.is_empty()).then_some(&job.meta),
        }
    }
}

impl<'a> JobCounts<'a> {
    pub(crate) fn new(key: &JobKey, summary: &'a JobSummary) -> Self {
        Self {
            children: ChildJobCounts {
                dead: summary.children.dead,
                pending: summary.children.pending,
                running: summary.children.running,
            },
            create_index: summary.create_index,
            job_id: Name::clone(&key.id),
            modify_index: summary.modify_index,
            namespace: Name::clone(&key.namespace),
            summary: summary.groups.iter().map(|(name, counts)| (&**name, counts.into())).collect(),
        }
    }
}

impl From<&GroupSummary> for GroupAllocCounts {
    fn from(counts: &GroupSummary) -> Self {
        Self {
            complete: counts.complete,
            failed: counts.failed,
            lost: counts.lost,
            queued: counts.queued,
            running: counts.running,
            starting: counts.starting,
            unknown: counts.unknown,
        }
    }
}

/// The status that clients are told: a service whose allocations find no room runs, as far as it can.
#[must_use]
pub fn job_status<'a>(state: &State, job: &'a Job) -> &'a str {
    let lasts = matches!(job.kind(), JobKind::Service | JobKind::System);
    let waits = lasts && job.status == JobStatus::Pending.as_str() && state.work_of(job).is_blocked();
    if waits { JobStatus::Running.as_str() } else { &job.status }
}

/// Returns a job's document with the status that clients are told.
pub(crate) fn job_document<'a>(state: &State, job: &'a Job) -> Doc<'a, Job> {
    let status = job_status(state, job);
    if status == job.status {
        Doc::Borrowed(job)
    } else {
        Doc::owned(Job { status: status.to_owned(), ..job.clone() })
    }
}

/// Describes a dependency that holds a group back.
pub(crate) fn describe_dependency(dependency: &scheduler::UnmetDependency) -> UnmetDependency {
    UnmetDependency {
        task_group: dependency.group.to_string(),
        failed: dependency.failed,
        description: dependency.to_string(),
    }
}
