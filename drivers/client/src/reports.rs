//! Reports that the servers have not got yet: the last one of each allocation, sent in batches.
//!
//! A batch is sent when the last pending allocation has started, after [`QUIET`] without new reports, and at the latest
//! after [`TICK`]. Bounded by the number of allocations, for each of which only the last report counts, and by one batch
//! in [`LEAST`]: one that ends a start may come early, and then the next waits so much longer.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use model::link::MAX_UPDATES;
use model::{AllocId, AllocUpdate, ClientStatus};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::{LinkError, ServerLink};

/// The time that a report waits for others to join its batch.
const QUIET: Duration = Duration::from_millis(10);
/// The interval between batches when reports keep arriving.
const TICK: Duration = Duration::from_millis(100);
/// The shortest time between two batches, on average.
pub(crate) const LEAST: Duration = Duration::from_millis(25);
/// The delay before a retry after a failure.
const RETRY: Duration = Duration::from_millis(250);

/// The reports that wait.
#[derive(Debug, Default)]
pub(crate) struct Reports {
    waiting: Mutex<Waiting>,
    added: Notify,
}

#[derive(Debug, Default)]
struct Waiting {
    reports: BTreeMap<AllocId, AllocUpdate>,
    /// Allocations whose last report, sent or not, says that they are pending.
    pending: BTreeSet<AllocId>,
    /// Whether the newest report is the start of the last of those: no other is to be expected soon.
    all_started: bool,
}

impl Waiting {
    fn note(&mut self, alloc: AllocId, status: ClientStatus) {
        let was_pending = self.pending.remove(&alloc);
        if status == ClientStatus::Pending {
            self.pending.insert(alloc);
        }
        self.all_started = was_pending && status == ClientStatus::Running && self.pending.is_empty();
    }
}

impl Reports {
    /// Adds a report; it replaces the last one of its allocation.
    pub(crate) fn add(&self, update: AllocUpdate) {
        let mut waiting = self.waiting.lock();
        waiting.note(update.id, update.status);
        waiting.reports.insert(update.id, update);
        drop(waiting);
        self.added.notify_one();
    }

    /// Forgets what waits of an allocation that the servers have forgotten.
    pub(crate) fn forget(&self, alloc: AllocId) {
        let mut waiting = self.waiting.lock();
        waiting.reports.remove(&alloc);
        waiting.pending.remove(&alloc);
    }

    /// Sends one batch, if there is any; it waits here until the servers have it, also when this is given up half way.
    pub(crate) async fn flush(&self, link: &dyn ServerLink) -> Result<(), LinkError> {
        let batch: Vec<AllocUpdate> =
            self.waiting.lock().reports.values().take(MAX_UPDATES).cloned().collect();
        if batch.is_empty() {
            return Ok(());
        }
        link.update(batch.clone()).await?;
        let mut waiting = self.waiting.lock();
        for sent in batch {
            // What changed meanwhile is still to be told.
            if waiting.reports.get(&sent.id) == Some(&sent) {
                waiting.reports.remove(&sent.id);
            }
        }
        Ok(())
    }

    /// Sends reports for as long as the client is registered; to be dropped when it is not.
    pub(crate) async fn send(&self, link: &dyn ServerLink) {
        let (mut not_before, mut may_hurry) = (Instant::now(), true);
        loop {
            if self.waiting.lock().reports.is_empty() {
                self.added.notified().await;
            }
            self.pause(not_before, may_hurry).await;
            self.settle(not_before + TICK).await;
            let is_early = Instant::now() < not_before;
            (not_before, may_hurry) = match self.flush(link).await {
                Ok(()) => (not_before.max(Instant::now()) + LEAST, !is_early),
                Err(error) => {
                    tracing::debug!(%error, "reports were not taken");
                    (Instant::now() + RETRY, false)
                }
            };
        }
    }

    /// Waits until `end`; with `may_hurry` only until all have started.
    async fn pause(&self, end: Instant, may_hurry: bool) {
        if !may_hurry {
            return tokio::time::sleep_until(end).await;
        }
        while Instant::now() < end && !self.waiting.lock().all_started {
            // Either way it is time to look again.
            let _ = tokio::time::timeout_at(end, self.added.notified()).await;
        }
    }

    /// Waits until all have started or nothing is added any more, but not beyond `latest` if that is still to come.
    async fn settle(&self, latest: Instant) {
        let latest = latest.max(Instant::now() + QUIET);
        while !self.waiting.lock().all_started {
            let until = latest.min(Instant::now() + QUIET);
            let more = tokio::time::timeout_at(until, self.added.notified()).await.is_ok();
            if !more || Instant::now() >= latest {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_the_start_of_the_last_pending_allocation_waits_for_no_other_report() {
        let reports = Reports::default();
        let steps = [
            (1, ClientStatus::Pending, true),
            (2, ClientStatus::Pending, true),
            (1, ClientStatus::Running, true),
            (2, ClientStatus::Running, false),
            (2, ClientStatus::Running, true),
        ];
        for (alloc, status, waits) in steps {
            reports.waiting.lock().note(AllocId(alloc), status);
            let began = Instant::now();
            reports.settle(began + TICK).await;
            assert_eq!(began.elapsed() >= QUIET, waits, "{alloc} is {status:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_start_of_the_last_pending_allocation_ends_a_pause_that_may_be_cut_short() {
        let cases = [
            (ClientStatus::Running, true, false),
            (ClientStatus::Running, false, true),
            (ClientStatus::Pending, true, true),
        ];
        for (status, may_hurry, waits) in cases {
            let (reports, end) = (Reports::default(), Instant::now() + LEAST);
            reports.waiting.lock().note(AllocId(1), ClientStatus::Pending);
            let report = async {
                tokio::time::sleep(QUIET).await;
                reports.waiting.lock().note(AllocId(1), status);
                reports.added.notify_one();
            };
            tokio::join!(reports.pause(end, may_hurry), report);
            assert_eq!(Instant::now() >= end, waits, "{status:?}, {may_hurry}");
        }
    }
}
