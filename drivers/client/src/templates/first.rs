//! Rendering before a task starts: it waits until everything that its templates must show is there.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use model::{Name, Nanos, TaskEventKind};
use render::{Need, Rendered};
use text::with_causes;

use super::MAX_ROUNDS;
use super::answers::TemplateData;
use super::history::{Comparison, History, Output};
use super::missing::{Missing, note_own_services, without_secrets};
use super::pass::render_pass;
use super::plan::Plan;
use crate::notes::{Notes, hook_failure};
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::task::{AllocContext, Rights, TemplateError, env_file, file};
use crate::watchers;

/// Renders the templates of a task. At a restart, files stay as they are unless their data has changed.
pub(crate) async fn render_first(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
) -> Result<(), SetupError> {
    let mut known = TemplateData::before_start(context.access(&shared.db, notes.task())).await;
    let rendered = render_until_complete(shared, context, notes, &mut known).await;
    note_own_services(context, notes, &known).await;
    rendered.map_err(|error| {
        // Another task may still write the source, so the restart policy applies.
        if matches!(error, TemplateError::Source { .. }) {
            let kind = hook_failure(format!("template: {}", with_causes(&error)));
            return SetupError { kind, recoverable: true };
        }
        let recoverable = error.is_recoverable();
        let failed = Failed(error);
        if recoverable {
            return SetupError::new(&failed, true);
        }
        let reason = Name::from(with_causes(&failed));
        let kind = TaskEventKind::Killing { kill_timeout: Nanos::ZERO, reason };
        SetupError { kind, recoverable }
    })
}

/// Whether each template of a task has a file from an earlier rendering.
pub(crate) async fn are_rendered(shared: &Shared, context: &AllocContext, task: &str) -> bool {
    let Ok(Some(plan)) = Plan::new(shared, context, task) else { return false };
    let all_exist =
        move || plan.templates.iter().all(|planned| plan.open_rendered(&planned.destination).is_some());
    shared.block(all_exist).await.unwrap_or(false)
}

/// Makes a task's next start render the templates below a directory, whatever files it finds there. That start reports a bad template.
pub(crate) fn forget_below(shared: &Shared, context: &AllocContext, task: &str, dir: &Path) {
    let mut history = History::load(&shared.db, context.id, task);
    if history.is_empty() {
        return;
    }
    let Ok(Some(plan)) = Plan::new(shared, context, task) else { return };
    for template in plan.templates.iter().filter(|template| template.destination.starts_with(dir)) {
        history.forget(template);
    }
    history.store();
}

#[derive(Debug, thiserror::Error)]
#[error("Template failed")]
struct Failed(#[source] TemplateError);

async fn render_until_complete(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
    known: &mut TemplateData,
) -> Result<(), TemplateError> {
    let Some(plan) = Plan::new(shared, context, notes.task())? else { return Ok(()) };
    let mut plan = Arc::new(plan);
    let mut told = Missing::default();
    let mut history = kept_history(shared, context, &plan).await?;
    let kept: Vec<bool> = plan.templates.iter().map(|template| history.contains(template)).collect();
    loop {
        adopt_token(shared, context, &mut plan, known)?;
        let rendered = render_known(shared, context, &plan, known).await?;
        let awaited = rendered.iter().zip(&kept).filter(|(_, kept)| !**kept);
        let missing: BTreeSet<Need> =
            awaited.flat_map(|(rendered, _)| rendered.missing.iter().cloned()).collect();
        let mut new = Output::complete(&plan, known, &rendered);
        new.retain(|output| match history.compare(output) {
            Comparison::Unrecorded => true,
            Comparison::Unchanged => false,
            // Replaced credentials are no longer renewed, so the task could not work with the old file.
            Comparison::Changed => output.expires || !output.template.spec.once,
        });
        // Another template may read what was just written.
        let progress = !new.is_empty();
        write(shared, context, &plan, &mut history, new).await?;
        if missing.is_empty() {
            return Ok(());
        }
        if let Some(path) = missing.iter().filter(|_| !progress).find_map(|need| plan.never_there(need)) {
            return Err(TemplateError::NotOurs(without_secrets(&known.answers(), path)));
        }
        if !progress {
            told.report(notes, known, &rendered).await?;
        }
        let needs = needs_of(&rendered);
        known.learn(shared, context, &plan, &needs, !progress).await?;
    }
}

/// Returns the history of the files that a start keeps: those that still exist, or none with `render_templates`.
async fn kept_history(
    shared: &Shared,
    context: &AllocContext,
    plan: &Arc<Plan>,
) -> Result<History, TemplateError> {
    let own_policy = context.task(&plan.task).and_then(|task| task.restart.as_ref());
    let policy = own_policy.or_else(|| context.task_group()?.restart.as_ref());
    let renders_again = policy.is_some_and(|policy| policy.render_templates);

    let mut history = History::load(&shared.db, context.id, &plan.task);
    let plan = Arc::clone(plan);
    let kept = shared.block(move || {
        for template in &plan.templates {
            if renders_again || plan.open_rendered(&template.destination).is_none() {
                history.forget(template);
            }
        }
        history
    });
    kept.await.ok_or(TemplateError::ShuttingDown)
}

/// Has the next rendering use a new Vault token, in `env` too. Tells whether there is one.
pub(super) fn adopt_token(
    shared: &Shared,
    context: &AllocContext,
    plan: &mut Arc<Plan>,
    known: &mut TemplateData,
) -> Result<bool, TemplateError> {
    if !known.access.take_new_token() {
        return Ok(false);
    }
    known.forget_secrets();
    if let Some(new) = Plan::new(shared, context, &plan.task)? {
        *plan = Arc::new(new);
    }
    Ok(true)
}

/// Renders every template, finding out what is not known yet.
pub(super) async fn render_known(
    shared: &Arc<Shared>,
    context: &AllocContext,
    plan: &Arc<Plan>,
    known: &mut TemplateData,
) -> Result<Vec<Rendered>, TemplateError> {
    for _ in 0..MAX_ROUNDS {
        let rendered = render_pass(shared, context, plan, known).await?;
        if rendered.iter().all(|one| one.unknown.is_empty()) {
            let complete = !plan.lacks_secrets && rendered.iter().all(|template| template.missing.is_empty());
            watchers::prune(&known.access, &needs_of(&rendered), complete);
            return Ok(rendered);
        }
        known.learn(shared, context, plan, &needs_of(&rendered), false).await?;
    }
    Err(TemplateError::Endless)
}

/// Everything that templates read.
pub(super) fn needs_of(rendered: &[Rendered]) -> BTreeSet<Need> {
    rendered.iter().flat_map(|template| template.needs.iter().cloned()).collect()
}

/// Writes rendered templates to their places, and records them.
pub(super) async fn write(
    shared: &Arc<Shared>,
    context: &AllocContext,
    plan: &Arc<Plan>,
    history: &mut History,
    outputs: Vec<Output>,
) -> Result<(), TemplateError> {
    let (root, mounted) = (plan.paths.root.clone(), context.mounted_files(&shared.drivers));
    let written = shared.block(move || {
        let mut env_size = env_file::TotalSize::default();
        for Output { template, text, .. } in &outputs {
            let path = || -> PathBuf { template.destination.clone() };
            if template.spec.env {
                let bad = |line| TemplateError::Environment { path: path(), line };
                env_size.add(text)?;
                env_file::parse(text).map_err(bad)?;
            }
            file::write(&root, &template.destination, text, &Rights::of(&template.spec), &mounted)
                .map_err(|source| TemplateError::Write { path: path(), source })?;
        }
        Ok::<_, TemplateError>(outputs)
    });
    for output in written.await.ok_or(TemplateError::ShuttingDown)?? {
        history.record(&output);
    }
    Ok(())
}
