//! Stubs and summaries of jobs. Jobs themselves are documents.

use model::{Job, JobKey, JobKind, JobStatus};
use scheduler::UnmetDependency;
use serde_json::{Map, Value, json};
use state::State;
use state::tables::JobSummary;

/// The status that clients are told: a service whose allocations find no room runs, as far as it can.
#[must_use]
pub fn job_status<'a>(state: &State, job: &'a Job) -> &'a str {
    let lasts = matches!(job.kind(), JobKind::Service | JobKind::System);
    let waits = lasts && job.status == JobStatus::Pending.as_str() && state.work_of(job).is_blocked();
    if waits { JobStatus::Running.as_str() } else { &job.status }
}

/// Renders a job as a list entry.
#[must_use]
pub fn job_stub(state: &State, job: &Job, with_meta: bool) -> Value {
    let job_summary = state.job_summary(&job.key());
    let mut stub = json!({
        "CreateIndex": job.create_index, "Datacenters": &job.datacenters, "ID": &job.id,
        "JobModifyIndex": job.job_modify_index,
        "JobSummary": job_summary.map_or(Value::Null, |counts| summary(&job.key(), counts)),
        "ModifyIndex": job.modify_index, "Multiregion": null, "Name": &job.name, "Namespace": &job.namespace,
        "NodePool": &job.node_pool, "ParameterizedJob": job.is_parameterized(), "ParentID": &job.parent_id,
        "Periodic": job.is_periodic(), "Priority": job.priority, "Status": job_status(state, job),
        "StatusDescription": &job.status_description, "Stop": job.stop, "SubmitTime": job.submit_time,
        "Type": &job.job_type,
    });
    if with_meta && !job.meta.is_empty() {
        stub["Meta"] = json!(&job.meta);
    }
    stub
}

/// Renders the counts of a job's allocations by status.
#[must_use]
pub fn summary(key: &JobKey, summary: &JobSummary) -> Value {
    let group = |counts: &model::GroupSummary| {
        json!({
            "Complete": counts.complete, "Failed": counts.failed, "Lost": counts.lost, "Queued": counts.queued,
            "Running": counts.running, "Starting": counts.starting, "Unknown": counts.unknown,
        })
    };
    let groups: Map<String, Value> =
        summary.groups.iter().map(|(name, counts)| (name.to_string(), group(counts))).collect();
    json!({
        "Children": {
            "Dead": summary.children.dead, "Pending": summary.children.pending,
            "Running": summary.children.running,
        },
        "CreateIndex": summary.create_index, "JobID": &*key.id, "ModifyIndex": summary.modify_index,
        "Namespace": &*key.namespace, "Summary": groups,
    })
}

/// Renders a dependency that holds a group back.
#[must_use]
pub fn unmet_dependency(dependency: &UnmetDependency) -> Value {
    json!({ "TaskGroup": &*dependency.group, "Failed": dependency.failed, "Description": dependency.to_string() })
}
