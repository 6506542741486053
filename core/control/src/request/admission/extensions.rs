//! The keys that Nomad does not have. Its tools drop them from a job that they read and write back.

use model::Job;

/// Gives them back to a stopped job that was read and is written back only to start it: `nomad job start` shows no warning.
pub(super) fn keep_on_start(job: &mut Job, stored: Option<&Job>) {
    let is_started =
        |stored: &&Job| stored.stop && !job.stop && job.job_modify_index == stored.job_modify_index;
    let Some(stored) = stored.filter(is_started).filter(|_| used(job).is_empty()) else { return };

    job.gang.clone_from(&stored.gang);
    job.depends_on.clone_from(&stored.depends_on);
    if let Some((block, old)) = job.parameterized.as_mut().zip(stored.parameterized.as_ref()) {
        block.max_concurrent = old.max_concurrent;
    }
    for group in job.task_groups.iter_mut() {
        let Some(old) = stored.group(&group.name) else { continue };
        group.gang.clone_from(&old.gang);
        group.rebalance = old.rebalance;
        group.depends_on.clone_from(&old.depends_on);
        for task in &mut group.tasks {
            let known = old
                .task(&task.name)
                .into_iter()
                .flat_map(|task| &task.resources)
                .flat_map(|resources| &resources.devices);
            let devices = task.resources.iter_mut().flat_map(|resources| &mut resources.devices);
            devices.zip(known).for_each(|(device, old)| device.share = old.share);
        }
    }
}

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
    let keys = [
        ("gang", job.has_gangs()),
        ("share", job.has_device_shares()),
        ("depends_on", job.has_dependencies()),
        ("rebalance", job.task_groups.iter().any(|group| group.rebalance.is_some())),
        ("max_concurrent", job.parameterized.as_ref().is_some_and(|block| block.max_concurrent.is_some())),
    ];
    keys.into_iter().filter_map(|(key, is_used)| is_used.then_some(key)).collect()
}
