//! The client's part in noticing that its whole `data_dir` is an older copy, as when a new disk is not mounted over the old files.
//!
//! Nothing on the host shows that. So an agent with sticky disks or dynamic volumes begins an [epoch](model::Node::epoch) at its start,
//! and the servers refuse a state that has missed one.
//!
//! Limits: a copy passes unless, after it was made, such an agent has started in the original and registered.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use model::{EpochClaim, Nanos, Timestamp};
use tokio::time::timeout;

use crate::shared::Shared;
use crate::{clock, consent};

/// The longest wait for `state_dir`: a node with a hung disk still has to register.
const DISK_TIMEOUT: Duration = Duration::from_secs(5);

/// Whether the current epoch has had no answer. It is kept then, since the servers may have recorded it.
pub(crate) fn is_unanswered(shared: &Shared) -> bool {
    shared.db.epoch().is_some_and(|claim| claim.seen < claim.current)
}

/// Begins an epoch if the node holds data and none is unanswered. The engine must have taken over the recorded allocations.
pub(crate) async fn begin(shared: &Shared) {
    let recorded = shared.db.epoch().filter(|_| !is_unanswered(shared) && holds_data(shared));
    let Some(recorded) = recorded else { return };

    // With a clock that is behind, a fixed step would give a copy the same epoch as its original.
    let step = Nanos(1 + i64::from(uuid::Uuid::new_v4().as_fields().0 % 1_000_000));
    shared.db.put_epoch(EpochClaim { current: clock::now().max(recorded.seen) + step, ..recorded });
    // The next agent would be refused over an epoch that only the servers know.
    if !is_recorded(shared).await {
        tracing::warn!("cannot record this start; a copy of data_dir from before it may pass for current");
        shared.db.put_epoch(recorded);
    }
}

/// Notes that the servers have accepted a registration.
pub(crate) fn note_acceptance(shared: &Shared) {
    // A blank state has no earlier epochs to miss, whichever a restore brings back to the servers.
    let blank = || EpochClaim { seen: clock::now(), ..EpochClaim::default() };
    let EpochClaim { current, seen, .. } = shared.db.epoch().unwrap_or_else(blank);
    shared.db.put_epoch(EpochClaim { current, seen: seen.max(current), missed: Timestamp::NEVER });
}

/// Notes that they have refused one over the epoch `missed`.
pub(crate) fn note_refusal(shared: &Shared, missed: Timestamp) {
    shared.db.put_epoch(EpochClaim { missed, ..shared.db.epoch().unwrap_or_default() });
}

/// Whether this state is known to be an older copy that nobody has accepted.
pub(crate) fn is_outdated(shared: &Shared) -> bool {
    shared.db.epoch().is_some_and(|claim| !claim.missed.is_never())
}

/// Lets a consent of this date cover the epochs before it, and the one that the servers have named.
pub(crate) fn note_consent(shared: &Shared, date: SystemTime) {
    if let Some(EpochClaim { current, seen, missed }) = shared.db.epoch() {
        let seen = seen.max(missed).max(date.into());
        shared.db.put_epoch(EpochClaim { current, seen, missed: Timestamp::NEVER });
    }
}

/// Spends the consent that an operator may have given since a refusal. The new epoch makes the abandoned state an older one.
pub(crate) async fn look_for_consent(shared: &Arc<Shared>) {
    let Some(date) = on_disk(shared, consent::given).await.flatten() else { return };
    note_consent(shared, date);
    begin(shared).await;
    if is_recorded(shared).await {
        on_disk(shared, consent::remove).await;
    }
}

async fn is_recorded(shared: &Shared) -> bool {
    matches!(timeout(DISK_TIMEOUT, shared.db.synced()).await, Ok(Ok(())))
}

async fn on_disk<T: Send + 'static>(shared: &Arc<Shared>, work: fn(&Shared) -> T) -> Option<T> {
    let for_work = Arc::clone(shared);
    timeout(DISK_TIMEOUT, shared.block(move || work(&for_work))).await.ok().flatten()
}

/// A dev cluster's directory may be copied freely, so its data does not count.
fn holds_data(shared: &Shared) -> bool {
    let mut contexts = shared.allocs.all().into_iter().filter_map(|view| view.context);
    shared.config.disks.is_none()
        && (contexts.any(|context| context.has_sticky_disk()) || !shared.db.read_volumes().is_empty())
}
