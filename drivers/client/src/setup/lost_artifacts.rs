//! Finding the artifacts that a task has lost since an earlier agent started it.

use std::collections::BTreeSet;

use lifecycle::task::Step;

use crate::alloc_dir::{inside, secrets_of};
use crate::shared::Shared;
use crate::state_db::LostArtifacts;
use crate::task::{AllocContext, Scene, Scope};

/// Records a loss, and returns whether the task has any artifacts to fetch again. Blocks.
pub(crate) fn note_lost_artifacts(
    shared: &Shared,
    context: &AllocContext,
    task: &str,
    has_lost_dir: bool,
) -> bool {
    let (Some(paths), Some(spec)) = (&context.paths, context.task(task)) else { return false };
    if spec.artifacts.is_empty() {
        return false;
    }

    let has_lost_secrets = || {
        !std::fs::read_dir(paths.task(task).secrets).is_ok_and(|mut entries| entries.next().is_some())
            && !secret_artifacts(shared, context, task).is_empty()
    };
    let lost = has_lost_dir
        .then_some(LostArtifacts::All)
        .or_else(|| shared.db.lost_artifacts(context.id, task))
        .or_else(|| has_lost_secrets().then_some(LostArtifacts::Secret));
    shared.db.put_lost_artifacts(context.id, task, lost);
    lost.is_some()
}

/// Ends the record of a loss with the last step that writes the task's files. Until then an artifact may lie in the place of a rendered file.
pub(super) fn note_step_done(shared: &Shared, context: &AllocContext, task: &str, step: Step) {
    let has_templates = || context.task(task).is_some_and(|spec| !spec.templates.is_empty());
    let is_last = step == Step::Templates || (step == Step::Artifacts && !has_templates());
    if is_last && shared.db.lost_artifacts(context.id, task).is_some() {
        shared.db.put_lost_artifacts(context.id, task, None);
    }
}

/// Returns the positions of a task's artifacts that have files in `secrets`. Without a record, those are all that could have.
pub(super) fn secret_artifacts(shared: &Shared, context: &AllocContext, task: &str) -> BTreeSet<usize> {
    let by_destination = || {
        let (paths, scene) = (context.paths.as_ref()?, Scene::of(shared, context, task).ok()?);
        let scope = Scope::new(&scene.node, &shared.config.region, &scene.host_env, &scene.secrets);
        let secrets = secrets_of(task);
        let is_secret = |wanted: &model::Artifact| {
            inside(paths, task, &scope.text(&wanted.destination))
                .is_ok_and(|to| to.starts_with(&secrets) || secrets.starts_with(&to))
        };
        let artifacts = context.task(task)?.artifacts.iter().enumerate();
        Some(artifacts.filter(|(_, wanted)| is_secret(wanted)).map(|(position, _)| position).collect())
    };
    shared.db.secret_artifacts(context.id, task).or_else(by_destination).unwrap_or_default()
}
