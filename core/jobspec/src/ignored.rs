//! Warnings about settings that servers accept and ignore.
//!
//! They are found in the draft: a server's defaults drop some of them, and hide whether others were written.

use model::document::Choice;
use model::{JobDraft, JobKind, TaskGroupDraft};

/// Returns one sentence for each such setting.
pub(crate) fn ignored_settings(job: &JobDraft) -> Vec<String> {
    let mut warnings = Vec::new();
    for group in job.task_groups.iter().flatten() {
        let name = group.name.as_deref().unwrap_or_default();
        if ignores_attempts(job, group) {
            warnings.push(format!(
                "group {name:?}: reschedule.attempts = 0 has no effect in a service without unlimited = false"
            ));
        }
        for (label, volume) in group.volumes.iter().flatten() {
            if volume.volume_type.as_ref().is_none_or(|kind| kind.known().is_none()) {
                warnings.push(format!(
                    "group {name:?}: volume {label:?} is ignored; its type must be host or csi"
                ));
            }
        }
        for task in group.tasks.iter().flatten() {
            if task.log_config.as_ref().is_some_and(|logs| logs.enabled.is_some()) {
                let task = task.name.as_deref().unwrap_or_default();
                warnings.push(format!(
                    "group {name:?} task {task:?}: logs.enabled is ignored; use logs.disabled"
                ));
            }
        }
        misspelt_in_checks(name, group, &mut warnings);
    }
    warnings
}

/// Whether rescheduling is meant to be off, and stays unlimited by the default of services.
fn ignores_attempts(job: &JobDraft, group: &TaskGroupDraft) -> bool {
    let policies = || group.reschedule.iter().chain(&job.reschedule);
    job.job_type.as_ref().is_none_or(|kind| *kind == JobKind::Service)
        && policies().find_map(|policy| policy.attempts) == Some(0)
        && policies().all(|policy| policy.unlimited.is_none())
}

fn misspelt_in_checks(name: &str, group: &TaskGroupDraft, warnings: &mut Vec<String>) {
    let of_tasks = group.tasks.iter().flatten().flat_map(|task| task.services.iter().flatten());
    let services = group.services.iter().flatten().chain(of_tasks);
    for check in services.flat_map(|service| service.checks.iter().flatten()) {
        let mode = check.address_mode.as_ref().filter(|mode| mode.is_misspelt()).map(Choice::as_str);
        let update = check.on_update.as_ref().filter(|update| update.is_misspelt()).map(Choice::as_str);
        for (key, word) in [("address_mode", mode), ("on_update", update)] {
            warnings
                .extend(word.map(|word| format!("group {name:?}: a check has the unknown {key} {word:?}")));
        }
    }
}
