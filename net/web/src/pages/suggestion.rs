//! Suggested changes to a job that is not placed: as a link, and applied to a copy of the job for the editor.

use api::view::ChangeView;
use model::{Constraint, Job, JobKey};

use crate::Question;
use crate::look::{encode, job_name};

/// The address of the editor with a change applied; none for changes that the editor cannot make.
pub(super) fn address(key: &JobKey, group: &str, change: &ChangeView) -> Option<String> {
    let (what, to) = match (change.kind.as_str(), change.resource.as_str()) {
        ("lower", resource @ ("cpu" | "cores" | "memory" | "disk")) => (resource, change.to?.to_string()),
        ("drop", _) => ("drop", change.constraint.clone()),
        (kind @ ("datacenter" | "pool"), _) => (kind, change.name.clone()),
        _ => return None,
    };
    let [to, group, task] = [to.as_str(), group, change.task.as_deref().unwrap_or("")].map(encode);
    Some(format!("/ui/jobs/run?from={}&try={what}&to={to}&group={group}&task={task}", job_name(key)))
}

/// Returns the job with the change that the address names; none if it does not apply.
pub(super) fn apply(original: &Job, question: &Question) -> Option<Job> {
    let (mut job, to) = (original.clone(), question.text("to"));
    let group = job.task_groups.iter_mut().find(|group| group.name == question.text("group"))?;
    let task = group.tasks.iter_mut().find(|task| task.name == question.text("task"));
    let resources = task.and_then(|task| task.resources.as_mut());
    match question.text("try") {
        "cpu" => resources?.cpu = to.parse().ok()?,
        "cores" => resources?.cores = to.parse().ok()?,
        "memory" => resources?.memory_mb = to.parse().ok()?,
        "disk" => group.ephemeral_disk.as_mut()?.size_mb = to.parse().ok()?,
        "datacenter" => job.datacenters.push(to.to_owned()),
        "pool" => job.node_pool = to.to_owned(),
        "drop" => {
            // The scheduler names `distinct_hosts` and `distinct_property` by their operator.
            let is_named = |one: &Constraint| {
                one.to_string() == to || format!("{} {}", one.operand, one.ltarget).trim() == to
            };
            let of_tasks = group.tasks.iter_mut().flat_map(|task| {
                let devices = task.resources.iter_mut().flat_map(|resources| &mut resources.devices);
                devices.map(|device| &mut device.constraints).chain([&mut task.constraints])
            });
            for constraints in of_tasks.chain([&mut group.constraints, &mut job.constraints]) {
                constraints.retain(|one| !is_named(one));
            }
        }
        _ => return None,
    }
    (job != *original).then_some(job)
}
