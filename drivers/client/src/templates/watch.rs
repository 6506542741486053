//! Following what the templates of a running task show, and its Vault token.

use std::sync::Arc;
use std::time::{Duration, Instant};

use lifecycle::task::Event;
use model::ConditionKind;
use render::{Need, Rendered};
use text::with_causes;

use super::answers::TemplateData;
use super::change::{Change, carry_out, owe, owed, run_first};
use super::first::{adopt_token, needs_of, render_known, write};
use super::history::{Comparison, History, Output};
use super::missing::Missing;
use super::plan::{Plan, waits};
use crate::background::Background;
use crate::credentials::refetch_secrets;
use crate::notes::{Notes, template_event};
use crate::shared::Shared;
use crate::task::{AllocContext, TemplateError};
use crate::watchers;

/// The delay before a template that no longer renders is tried again.
const RETRY: Duration = Duration::from_secs(10);
/// The time that `secret` blocks get before templates go on without them, and an event says so.
const SECRETS_TIMEOUT: Duration = Duration::from_secs(2);

/// Renders again whenever something changes, until it is dropped. `started` says that the task has just started, and was
/// not taken over from an earlier agent.
pub(crate) async fn watch(shared: Arc<Shared>, context: Arc<AllocContext>, notes: Notes, started: bool) {
    let mut known = TemplateData::new(context.access(&shared.db, notes.task()));
    if !started {
        watchers::resume(&shared, &known.access).await;
    }
    let mut plan = match Plan::new(&shared, &context, notes.task()) {
        Ok(Some(plan)) => Arc::new(plan),
        Ok(None) => return,
        Err(error) => {
            return tracing::warn!(alloc = %context.id, error = with_causes(&error), "cannot follow templates");
        }
    };
    let reader = plan
        .lacks_secrets
        .then(|| Background::spawn(read_secrets(Arc::clone(&shared), Arc::clone(&context), notes.clone())));
    if reader.is_some() {
        let _ = tokio::time::timeout(SECRETS_TIMEOUT, context.credentials.await_secrets(notes.task())).await;
    }
    let mut owed = owed(&shared, &context, notes.task(), started).await;
    if started {
        run_first(&shared, &context, &plan, &notes).await;
        known.await_own_services(&shared, &context, &plan).await;
    }
    let mut missing = Missing::default();
    loop {
        match follow(&shared, &context, &mut plan, &mut known, &mut owed, &mut missing, &notes).await {
            Ok(true) => {}
            // Nothing that they show can change, or the task restarts.
            Ok(false) => return,
            Err(error @ TemplateError::Exhausted(..)) => {
                let reason = format!("Template failed: {}", with_causes(&error)).into();
                return notes.tell(Event::Fail { reason }).await;
            }
            Err(error) => {
                let text = format!("Template cannot be rendered again: {}", with_causes(&error));
                notes.note(template_event(text)).await;
                tokio::time::sleep(RETRY).await;
                // What it failed on may have been corrected meanwhile.
                known = TemplateData::new(known.access);
            }
        }
    }
}

/// Reads the `secret` blocks of a task that was taken over: templates may show their values by `env`.
async fn read_secrets(shared: Arc<Shared>, context: Arc<AllocContext>, notes: Notes) {
    let reporter = shared.conditions.reporter(ConditionKind::Credentials, format!("{}/secrets", context.id));
    while refetch_secrets(&shared, &context, &notes).await.is_err() {
        reporter.failed(format!("a secret block of allocation {} cannot be read again", context.id.short()));
        tokio::time::sleep(RETRY).await;
    }
}

/// Carries out the changes that are due, then waits for news or for the next of them. Tells whether there can be another.
async fn follow(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    plan: &mut Arc<Plan>,
    known: &mut TemplateData,
    owed: &mut Change,
    missing: &mut Missing,
    notes: &Notes,
) -> Result<bool, TemplateError> {
    if plan.lacks_secrets
        && let Some(new) = Plan::new(shared, context, notes.task())?
    {
        *plan = Arc::new(new);
    }
    let vault = context.task(notes.task()).and_then(|task| task.vault.as_ref());
    let new_token = adopt_token(shared, context, plan, known)?;
    if let Some(vault) = vault.filter(|_| new_token) {
        owed.add(Change::of_token(vault));
        owe(shared, context, notes.task(), owed).await;
    }
    let rendered = render_known(shared, context, plan, known).await?;
    let mut history = History::load(&shared.db, context.id, notes.task());
    let outputs = Output::complete(plan, known, &rendered);
    missing.report_stale(notes, &history, &outputs).await;
    let mut changed = changes(shared, plan, &mut history, outputs).await?;
    // The old token and its leases are about to end, so nothing waits after a new one.
    if !new_token {
        let (now, wait) = (Instant::now(), |output: &Output| waits(shared, &output.template.spec));
        known.debouncer.observe(now, changed.iter().map(|output| (wait(output), output.digests.clone())));
        let expired = known.debouncer.take_expired(now);
        changed.retain(|output| expired.contains(&wait(output)));
        if known.access.has_new_token() {
            return Ok(true);
        }
    }
    if !changed.is_empty() {
        owed.add(Change::of(changed.iter().map(|output| &output.template.spec)));
        if !owed.is_nothing() {
            owe(shared, context, notes.task(), owed).await;
        }
        write(shared, context, plan, &mut history, changed).await?;
    }
    known.keep_own_services(context).await;
    if !owed.is_nothing() {
        let restarts = owed.restarts();
        carry_out(shared, context, notes, std::mem::take(owed)).await;
        // The restart withdraws the task's services, which must not count as the next change.
        if restarts {
            return Ok(false);
        }
    }
    let needs = needs_of(&rendered);
    // Addresses of the host stay as they are while it runs.
    let is_fixed = needs.iter().all(|need| matches!(need, Need::Address(_)))
        || plan.templates.iter().all(|planned| planned.spec.once);
    let time_left = known.debouncer.time_left(Instant::now());
    if is_fixed && vault.is_none() && time_left.is_none() && !plan.lacks_secrets {
        return Ok(false);
    }
    let followed = plan.templates.iter().zip(rendered).filter(|(planned, _)| !planned.spec.once);
    let followed: Vec<Rendered> = followed.map(|(_, rendered)| rendered).collect();
    missing.report(notes, known, &followed).await?;
    let news = known.learn(shared, context, plan, &needs, true);
    tokio::select! {
        learnt = tokio::time::timeout(time_left.unwrap_or(Duration::MAX), news) => learnt.unwrap_or(Ok(()))?,
        () = context.credentials.await_secrets(notes.task()), if plan.lacks_secrets => {}
    }
    Ok(true)
}

/// Returns the outputs that have to be written.
async fn changes(
    shared: &Arc<Shared>,
    plan: &Arc<Plan>,
    history: &mut History,
    outputs: Vec<Output>,
) -> Result<Vec<Output>, TemplateError> {
    let mut changed = Vec::new();
    for output in outputs {
        let once = output.template.spec.once;
        let is_outdated = match history.compare(&output) {
            Comparison::Unchanged => continue,
            Comparison::Changed if once => continue,
            // The agent that started the task kept no history, or has lost it.
            Comparison::Unrecorded if once || !output.is_dynamic => false,
            Comparison::Changed | Comparison::Unrecorded => {
                let (plan, path) = (Arc::clone(plan), output.template.destination.clone());
                let content = render::to_bytes(&output.text);
                let differs = shared.block(move || !plan.has_content(&path, &content)).await;
                differs.ok_or(TemplateError::ShuttingDown)?
            }
        };

        if is_outdated {
            changed.push(output);
        } else {
            history.record(&output);
        }
    }
    Ok(changed)
}
