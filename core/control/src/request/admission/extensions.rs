//! The keys that Nomad does not have. Its tools drop them from a job that they read and write back.

use model::{Job, TaskGroup};

/// Warns if a new version has none of the keys that the stored one has. Whoever keeps any of them knows them.
pub(super) fn warn_of_loss(job: &Job, stored: Option<&Job>) -> Option<String> {
    let lost = used(stored?);
    (!lost.is_empty() && used(job).is_empty()).then(|| {
        format!(
            "this version removes the job's {}. Nomad's tools drop keys that they do not know; if the removal is not intended, \
             submit the job's file with nomadctl",
            lost.join(", ")
        )
    })
}

fn used(job: &Job) -> Vec<&'static str> {
    let any_group = |has: fn(&TaskGroup) -> bool| job.task_groups.iter().any(has);
    let tasks = job.task_groups.iter().flat_map(|group| &group.tasks);
    let mut devices = tasks.flat_map(|task| &task.resources).flat_map(|resources| &resources.devices);
    let keys = [
        ("gang", job.gang.is_some() || any_group(|group| group.gang.is_some())),
        ("share", devices.any(|device| device.share.is_some())),
        ("depends_on", !job.depends_on.is_empty() || any_group(|group| !group.depends_on.is_empty())),
        ("max_concurrent", job.parameterized.as_ref().is_some_and(|block| block.max_concurrent.is_some())),
    ];
    keys.into_iter().filter_map(|(key, is_used)| is_used.then_some(key)).collect()
}
