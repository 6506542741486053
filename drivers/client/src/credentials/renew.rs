//! Identities that expire are signed anew in time, for as long as their task runs.

use std::sync::Arc;
use std::time::Duration;

use lifecycle::task::Event;
use model::{
    CLOCK_SKEW, ConditionKind, Identity, Name, Nanos, Task, TaskEventKind, Timestamp, TokenChangeMode,
};
use text::with_causes;

use super::identities::renew;
use super::socket;
use crate::clock;
use crate::notes::Notes;
use crate::shared::Shared;
use crate::shared::credentials::wanted;
use crate::task::{AllocContext, send_signal};

/// Shortest time between two renewals, whatever a job asks for.
const SHORTEST: Duration = Duration::from_secs(1);
/// The delay before a failed renewal is retried.
const RETRY: Duration = Duration::from_secs(10);

/// Whether a running task needs [`follow`]; one that was taken over from an earlier agent always does.
pub(crate) fn is_followed(task: &Task) -> bool {
    expiring(task).next().is_some()
}

fn expiring(task: &Task) -> impl Iterator<Item = &Identity> {
    wanted(task).filter(|identity| identity.ttl > Nanos::ZERO)
}

/// Keeps the identities of a task valid until it is dropped. `started` says that the task has just started, and was not
/// taken over from an earlier agent, whose socket has gone with it.
pub(crate) async fn follow(shared: Arc<Shared>, context: Arc<AllocContext>, notes: Notes, started: bool) {
    if !started && let Err(error) = socket::open(&shared, &context, notes.task()).await {
        tracing::warn!(alloc = %context.id, task = notes.task(), %error, "the task has no API of its own");
    }
    let Some(task) = context.task(notes.task()) else { return };
    let reporter = shared.conditions.reporter(ConditionKind::Credentials, format!("{}/identity", context.id));
    tokio::time::sleep(SHORTEST).await;
    while let Some((left, identity)) = next(&context, task, shared.server_date.now()) {
        if left > Nanos::ZERO {
            tokio::time::sleep(left.to_duration().min(clock::LOOK_EVERY)).await;
            continue;
        }
        match renew(&shared, &context, task, &[identity.name.as_str()]).await {
            Ok(()) => {
                reporter.succeeded();
                tokio::join!(change(&shared, &context, &notes, identity), tokio::time::sleep(SHORTEST));
            }
            Err(error) => {
                let message =
                    format!("identity {:?} was not renewed: {}", identity.name, with_causes(&error));
                reporter
                    .failed(format!("an identity of allocation {} cannot be renewed", context.id.short()));
                notes.note(TaskEventKind::Setup { message: Name::from(message) }).await;
                tokio::time::sleep(RETRY).await;
            }
        }
    }
}

/// The identity that is to be renewed next, and the time until then: two thirds of its life, or none if it is lost or not valid yet.
fn next<'a>(context: &AllocContext, task: &'a Task, now: Timestamp) -> Option<(Nanos, &'a Identity)> {
    let due = |identity: &'a Identity| {
        let held = context
            .credentials
            .identity(&task.name, &identity.name)
            .filter(|held| held.since <= now + CLOCK_SKEW);
        let at = held.map_or(Timestamp::NEVER, |held| held.since + Nanos(identity.ttl.0 / 3 * 2));
        (at.since(now), identity)
    };
    expiring(task).map(due).min_by_key(|(left, _)| *left)
}

/// Does what the job wants after a renewal.
async fn change(shared: &Arc<Shared>, context: &AllocContext, notes: &Notes, identity: &Identity) {
    let reason = format!("Identity {:?} was renewed", identity.name);
    match identity.change_mode.known() {
        Some(TokenChangeMode::Restart) => {
            // The identity that the task still uses has a third of its TTL left.
            let stagger = context.restart_stagger(notes.task(), Duration::ZERO);
            tokio::time::sleep(stagger.min(identity.ttl.to_duration() / 4)).await;
            notes.tell(Event::InputsChanged { reason: Name::from(reason) }).await;
        }
        Some(TokenChangeMode::Signal) => {
            send_signal(shared, context, notes, &identity.change_signal, &reason).await
        }
        Some(TokenChangeMode::Noop) | None => {}
    }
}
