//! The client's part in noticing that its whole `data_dir` is an older copy, as when a new disk is not mounted over the old files.
//!
//! Nothing on the host shows that. So an agent with sticky disks or dynamic volumes begins an [epoch](model::Node::epoch) at its start,
//! and the servers refuse a state that has missed one.
//!
//! Limits: a copy passes unless, after it was made, such an agent has started in the original and registered.

use std::sync::Arc;
use std::time::Duration;

use lifecycle::epoch as rules;
use model::Timestamp;
use tokio::time::timeout;

use crate::shared::Shared;
use crate::{clock, consent};

/// The longest wait for `state_dir`: a node with a hung disk still has to register.
const DISK_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) fn is_unanswered(shared: &Shared) -> bool {
    shared.db.epoch().is_some_and(rules::is_unanswered)
}

pub(crate) fn is_outdated(shared: &Shared) -> bool {
    shared.db.epoch().is_some_and(rules::is_outdated)
}

/// Begins an epoch if the node holds data and none is unanswered. The engine must have taken over the recorded allocations.
pub(crate) async fn begin(shared: &Shared) {
    let Some(recorded) = shared.db.epoch().filter(|_| holds_data(shared)) else { return };
    let Some(begun) = rules::begin(recorded, clock::now(), uuid::Uuid::new_v4().as_fields().0) else {
        return;
    };

    shared.db.put_epoch(begun);
    // The next agent would be refused over an epoch that only the servers know.
    if !is_recorded(shared).await {
        tracing::warn!("cannot record this start; a copy of data_dir from before it may pass for current");
        shared.db.put_epoch(recorded);
    }
}

/// Notes that the servers have accepted a registration.
pub(crate) fn note_acceptance(shared: &Shared) {
    shared.db.put_epoch(rules::accepted(shared.db.epoch(), clock::now()));
}

/// Notes that they have refused one over the epoch `missed`.
pub(crate) fn note_refusal(shared: &Shared, missed: Timestamp) {
    shared.db.put_epoch(rules::refused(shared.db.epoch(), missed));
}

/// Spends the consent that an operator may have given before this agent's start. The database's writer must be running.
pub(crate) async fn spend_consent(shared: &Arc<Shared>) {
    if note_consent(shared).await {
        remove_consent(shared).await;
    }
}

/// Spends the consent that an operator may have given since a refusal. The new epoch makes the abandoned state an older one.
pub(crate) async fn look_for_consent(shared: &Arc<Shared>) {
    if note_consent(shared).await {
        begin(shared).await;
        remove_consent(shared).await;
    }
}

/// Records an operator's consent in the epoch, and returns whether one was given.
async fn note_consent(shared: &Arc<Shared>) -> bool {
    let Some(date) = on_disk(shared, consent::given).await.flatten() else { return false };
    if let Some(claim) = shared.db.epoch() {
        shared.db.put_epoch(rules::consented(claim, date.into()));
    }
    true
}

/// Removes it even if what it has allowed cannot be recorded: it is safer to ask again than to accept a later copy.
async fn remove_consent(shared: &Arc<Shared>) {
    if !is_recorded(shared).await {
        tracing::warn!("cannot record the use of accept-copy; the next start may need it again");
    }
    on_disk(shared, consent::remove).await;
}

async fn is_recorded(shared: &Shared) -> bool {
    matches!(timeout(DISK_TIMEOUT, shared.db.synced()).await, Ok(Ok(())))
}

async fn on_disk<T: Send + 'static>(shared: &Arc<Shared>, work: fn(&Shared) -> T) -> Option<T> {
    let for_work = Arc::clone(shared);
    let done = timeout(DISK_TIMEOUT, shared.block(move || work(&for_work))).await;
    done.inspect_err(|_| tracing::warn!("state_dir does not respond; accept-copy is left as it is"))
        .ok()
        .flatten()
}

/// A dev cluster's directory may be copied freely, so its data does not count.
fn holds_data(shared: &Shared) -> bool {
    let mut contexts = shared.allocs.all().into_iter().filter_map(|view| view.context);
    shared.config.disks.is_none()
        && (contexts.any(|context| context.has_sticky_disk()) || !shared.db.read_volumes().is_empty())
}
