//! The fields of a job that only servers set. What a caller sends for them is replaced by what is stored, or cleared.
//!
//! Limits: status, version, stability, tag, time and indexes are overwritten later, when the state stores the job.

use std::collections::BTreeMap;

use model::{Integrations, Job, JobDraft, Service, Task, TaskGroup};
use serde_json::Value;

use crate::request::RequestError;

/// Resets them in a job that is submitted with the token `accessor`.
pub(super) fn reset(job: &mut Job, stored: Option<&Job>, accessor: &str) {
    inherit(job, stored);
    accessor.clone_into(&mut job.nomad_token_id);

    // Policies are looked up by id across namespaces, so a chosen id could hide another team's policy.
    let policies = stored.into_iter().flat_map(Job::scaling_policies);
    let ids: BTreeMap<_, _> =
        policies.map(|policy| ((&policy.target, &policy.scaling_type), &policy.id)).collect();
    for policy in job.scaling_policies_mut() {
        policy.id = ids.get(&(&policy.target, &policy.scaling_type)).copied().cloned().unwrap_or_default();
    }
    job.assign_scaling_ids();
}

/// Gives a job the origin of the stored one: a child stays a child, and no other job becomes one.
pub(super) fn inherit(job: &mut Job, stored: Option<&Job>) {
    let no_origin = Job::default();
    let origin = stored.filter(|stored| is_child(stored)).unwrap_or(&no_origin);
    job.parent_id.clone_from(&origin.parent_id);
    job.dispatched = origin.dispatched;
    job.dispatch_idempotency_token.clone_from(&origin.dispatch_idempotency_token);
    job.payload.clone_from(&origin.payload);

    if let Some(stored) = stored {
        // The groups have what these say, and no API shows them: a job that is read and written back is the same one.
        job.reschedule.clone_from(&stored.reschedule);
        job.migrate.clone_from(&stored.migrate);
    }
}

/// Refuses to change what a child runs, since it would run with the parent's identity.
pub(super) fn check_child(
    job: &Job,
    stored: Option<&Job>,
    integrations: &Integrations,
) -> Result<(), RequestError> {
    let Some(child) = stored.filter(|stored| is_child(stored)) else { return Ok(()) };

    // Defaults may have changed since the launch, so compare with what the child becomes when it is written back today.
    let draft =
        JobDraft::from_json(&child.to_json()).map_err(|error| RequestError::InvalidJob(error.to_string()))?;
    let mut unchanged = draft.into_job(&child.region);
    unchanged.integrate(integrations);

    if job.task_groups.iter().map(workload).eq(unchanged.task_groups.iter().map(workload)) {
        Ok(())
    } else {
        Err(RequestError::ChildChanged { job: child.id.clone(), parent: child.parent_id.clone() })
    }
}

/// Returns what a group runs, without its size. Services belong to it for their script checks.
fn workload(group: &TaskGroup) -> (&str, Vec<Value>) {
    let tasks = group.tasks.iter().map(|task| Task { resources: None, ..task.clone() }.to_json());
    (&group.name, tasks.chain(group.services.iter().map(Service::to_json)).collect())
}

/// Goes by the id as well, because releases up to 0.2.0 stored any parent that a caller named.
fn is_child(job: &Job) -> bool {
    let suffix = job.id.strip_prefix(&job.parent_id).filter(|_| !job.parent_id.is_empty());
    suffix.is_some_and(|suffix| suffix.starts_with("/dispatch-") || suffix.starts_with("/periodic-"))
}
