//! Restarts during an outage of the servers.
//!
//! Identities, secrets and templates are fetched at every start. If no server answers, a task that has run before keeps those of
//! its last run, as it would have done had it not ended. Its templates and identities catch up while it runs.

use std::time::Duration;

use futures::future::BoxFuture;
use lifecycle::task::Step;
use model::lookup::LookUp;
use model::{Name, Nanos, Task, TaskEventKind};

use crate::credentials::write_held_identities;
use crate::notes::Notes;
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::shared::credentials::wanted;
use crate::task::AllocContext;
use crate::templates;

/// The time that a step takes before the servers are probed, and the time that they have to answer.
const PATIENCE: Duration = Duration::from_secs(2);

/// Does a step that needs the servers, or gives it up if they do not answer and its last result is still good.
pub(super) async fn fetch_or_reuse(
    shared: &Shared,
    context: &AllocContext,
    notes: &Notes,
    step: Step,
    fetch: BoxFuture<'_, Result<(), SetupError>>,
) -> Result<(), SetupError> {
    let Some(task) = context.task(notes.task()).filter(|task| context.credentials.has_run(&task.name)) else {
        return fetch.await;
    };
    let outage = async {
        loop {
            tokio::time::sleep(PATIENCE).await;
            if !servers_answer(shared, context, task).await
                && let Some(what) = reusable(shared, context, task, step).await
            {
                return what;
            }
        }
    };
    let reused = tokio::select! {
        fetched = fetch => return fetched,
        what = outage => what,
    };
    let message = Name::from(format!("No server answers: the task keeps the {reused} of its last run"));
    notes.note(TaskEventKind::Setup { message }).await;
    Ok(())
}

async fn servers_answer(shared: &Shared, context: &AllocContext, task: &Task) -> bool {
    let probe = LookUp {
        alloc: context.id,
        task: Name::from(task.name.as_str()),
        questions: Vec::new(),
        newer_than: 0,
    };
    matches!(tokio::time::timeout(PATIENCE, shared.link.look_up(probe)).await, Ok(Ok(_)))
}

/// Names the last result of a step, if the task can start with it.
async fn reusable(shared: &Shared, context: &AllocContext, task: &Task, step: Step) -> Option<&'static str> {
    match step {
        Step::Identities => {
            let is_valid = has_valid_identities(shared, context, task);
            (is_valid && write_held_identities(shared, context, task).await).then_some("identities")
        }
        // Their values are not recorded, so an agent that took the task over may not have them.
        Step::Secrets => (!context.credentials.secrets(&task.name).is_empty()).then_some("secrets"),
        // The files may be artifacts that have just been fetched again.
        Step::Templates if shared.db.lost_artifacts(context.id, &task.name).is_some() => None,
        Step::Templates => templates::are_rendered(shared, context, &task.name).await.then_some("templates"),
        Step::Directory | Step::Volumes | Step::Tokens | Step::Mesh | Step::Payload | Step::Artifacts => None,
    }
}

fn has_valid_identities(shared: &Shared, context: &AllocContext, task: &Task) -> bool {
    wanted(task).all(|identity| {
        let issued = context.credentials.identity(&task.name, &identity.name);
        issued.is_some_and(|issued| {
            identity.ttl == Nanos::ZERO || shared.server_date.now() < issued.since + identity.ttl
        })
    })
}
