//! Blocks that a job or a group gives to all of its tasks: `vault` and `secret`.
//!
//! Limits: the closest `vault`, and the closest `secret` of each name, wins as a whole.

use std::collections::BTreeSet;

use model::{SecretBlockDraft, TaskDraft, TaskGroupDraft, VaultDraft};

/// The settings that a job or a group passes down to its tasks.
pub(super) struct Pushed {
    pub(super) vault: Option<VaultDraft>,
    pub(super) secrets: Option<Vec<SecretBlockDraft>>,
}

/// Gives a group's blocks to its tasks.
pub(super) fn push_group(pushed: &Pushed, group: &mut TaskGroupDraft) {
    for task in group.tasks.iter_mut().flatten() {
        push_vault(pushed, task);
        push_secrets(pushed, task);
    }
}

/// Gives a job's blocks to all tasks of its groups.
pub(super) fn push_job(pushed: &Pushed, groups: &mut [TaskGroupDraft]) {
    for group in groups {
        push_group(pushed, group);
    }
}

fn push_secrets(pushed: &Pushed, task: &mut TaskDraft) {
    let Some(secrets) = &pushed.secrets else { return };
    let own = task.secrets.get_or_insert_default();
    let taken: BTreeSet<_> = own.iter().map(|secret| secret.name.clone()).collect();
    own.extend(secrets.iter().filter(|secret| !taken.contains(&secret.name)).cloned());
}

fn push_vault(pushed: &Pushed, task: &mut TaskDraft) {
    if task.vault.is_none() {
        task.vault.clone_from(&pushed.vault);
    }
}
