//! Setup of a task, a step at a time: `lifecycle` has the order, and the files here are steps, apart from `lost_artifacts.rs` and `outage.rs`.
//!
//! A step can be done again from its beginning at any time: after a restart of the task, or when the agent died in the
//! middle of it. Files of the job are only touched below the allocation's directory.

mod artifacts;
mod directory;
mod lost_artifacts;
mod outage;
mod payload;
mod volumes;

use std::sync::Arc;

use lifecycle::task::{self, Step};
use model::TaskEventKind;

pub(crate) use self::lost_artifacts::note_lost_artifacts;
use crate::credentials::{fetch_identities, fetch_secrets, fetch_tokens};
use crate::notes::Notes;
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::task::{AllocContext, note_of_long_metadata};
use crate::templates;

/// Does a step of a task's setup.
pub(crate) async fn run(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
    step: Step,
) -> task::Event {
    let task = notes.task();
    let or_reuse = |fetch| Box::pin(outage::fetch_or_reuse(shared, context, notes, step, fetch));
    let done = match step {
        Step::Directory => {
            if let Some(message) = note_of_long_metadata(shared, context, task) {
                notes.note(TaskEventKind::Setup { message }).await;
            }
            directory::make(shared, context, task).await
        }
        // A simulated node has no files.
        _ if context.paths.is_none() => Ok(()),
        // On the heap, or every operation on any task would be as large as the largest of them.
        Step::Volumes => Box::pin(volumes::prepare(shared, context, notes)).await,
        Step::Identities => or_reuse(Box::pin(fetch_identities(shared, context, notes))).await,
        Step::Tokens => Box::pin(fetch_tokens(shared, context, notes)).await,
        Step::Mesh => Box::pin(crate::proxies::prepare(shared, context, notes)).await,
        Step::Payload => Box::pin(payload::write(shared, context, task)).await,
        Step::Secrets => or_reuse(Box::pin(fetch_secrets(shared, context, notes))).await,
        Step::Artifacts => Box::pin(artifacts::fetch(shared, context, notes)).await,
        Step::Templates => or_reuse(Box::pin(templates::render_first(shared, context, notes))).await,
    };
    match done {
        Ok(()) => {
            lost_artifacts::note_step_done(shared, context, task, step);
            task::Event::Prepared
        }
        Err(SetupError { kind, recoverable }) => task::Event::PrepareFailed { kind, recoverable },
    }
}
