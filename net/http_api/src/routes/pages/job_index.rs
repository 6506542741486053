//! The index of jobs that all pages of a server share.
//!
//! Limits: with [`MANY`] jobs or more it is kept current all the time, since building it would hold up the first page.
//! With fewer it is dropped when no page has used it for [`KEPT`].

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use model::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use state::State;
use tokio::time::{Instant, sleep};
use web::JobIndex;

use crate::cluster::Cluster;

const MANY: usize = 10_000;
const KEPT: Duration = Duration::from_secs(60);
/// The pause between two updates in the background. A longer one would save no work, and leave more of it to the next page.
const PAUSE: Duration = Duration::from_secs(1);

/// The index of jobs of a server; [`keep_job_index`] looks after it.
#[derive(Debug, Default)]
pub struct SharedJobIndex {
    index: Mutex<JobIndex>,
    was_used: AtomicBool,
}

impl SharedJobIndex {
    /// Locks the index for a page of this snapshot. It may block for long.
    pub(super) fn for_page(&self, state: &State, now: Timestamp) -> MutexGuard<'_, JobIndex> {
        self.was_used.store(true, Relaxed);
        self.updated(state, now)
    }

    fn updated(&self, state: &State, now: Timestamp) -> MutexGuard<'_, JobIndex> {
        // After an update that panicked, the next one begins anew.
        let mut index = self.index.lock();
        index.update(state, now);
        index
    }

    /// Empties the index unless a page is using it, and tells whether it did.
    fn clear(&self) -> bool {
        let Some(mut index) = self.index.try_lock() else { return false };
        *index = JobIndex::default();
        true
    }
}

/// Keeps the index of jobs current or empty, for ever, so that it holds on to no old snapshot.
pub async fn keep_job_index<C: Cluster>(cluster: Arc<C>) {
    let (mut kept_until, mut is_filled) = (Instant::now(), false);
    loop {
        let start = Instant::now();
        if cluster.job_index().was_used.swap(false, Relaxed) {
            kept_until = start + KEPT;
        }
        if start < kept_until || cluster.snapshot().job_count() >= MANY {
            let cluster = Arc::clone(&cluster);
            let update = move || drop(cluster.job_index().updated(&cluster.snapshot(), cluster.now()));
            // A page that needs the index reports the failure.
            let _ = tokio::task::spawn_blocking(update).await;
            is_filled = true;
        } else if is_filled {
            // It may be the last owner of a whole state, which takes long to free.
            let cluster = Arc::clone(&cluster);
            is_filled =
                !tokio::task::spawn_blocking(move || cluster.job_index().clear()).await.unwrap_or(false);
        }
        sleep(PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_snapshot_is_let_go_even_after_a_page_has_panicked() {
        let (shared, job) = (SharedJobIndex::default(), Arc::new(testkit::job("web")));
        let state = state::Builder::new().job(Arc::clone(&job)).build();
        let page = || {
            let _index = shared.for_page(&state, Timestamp(0));
            panic!("a page fails");
        };
        assert!(std::thread::scope(|scope| scope.spawn(page).join().is_err()));
        drop(state);
        assert!(Arc::strong_count(&job) > 1);
        assert!(shared.clear());
        assert_eq!(Arc::strong_count(&job), 1);
    }
}
