//! The work in progress, which a stop waits for, and the counts of what was done.

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// The counters of a process, since its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Counts {
    /// Connections and queries that are open now.
    pub open: u64,
    /// Connections that it has accepted.
    pub connections: u64,
    /// HTTP requests or DNS queries.
    pub requests: u64,
    /// Connections and requests that it has turned away or cut at a limit.
    pub overloaded: u64,
    /// Those that were not allowed.
    pub denied: u64,
    /// Those that it could not pass on.
    pub failed: u64,
    /// The DNS queries among those since the last one that was answered.
    pub failed_in_a_row: u64,
}

impl Counts {
    /// Returns the counters that only grow, in the order of the fields.
    #[must_use]
    pub const fn totals(&self) -> [u64; 5] {
        [self.connections, self.requests, self.overloaded, self.denied, self.failed]
    }
}

/// The work of a process. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct Work {
    tasks: TaskTracker,
    stopping: CancellationToken,
    counts: Arc<Mutex<Counts>>,
}

impl Work {
    /// Serves a connection or a query.
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(task);
    }

    /// Runs a listener until the process is told to stop.
    pub fn listen(&self, listener: impl Future<Output = ()> + Send + 'static) {
        tokio::spawn(self.stopping.clone().run_until_cancelled_owned(listener));
    }

    /// Returns how many connections and queries are open.
    #[must_use]
    pub fn open(&self) -> usize {
        self.tasks.len()
    }

    /// Returns the counters, to add to them.
    pub fn counts(&self) -> MutexGuard<'_, Counts> {
        self.counts.lock()
    }

    /// Returns once the process is told to stop.
    pub async fn stopping(&self) {
        self.stopping.cancelled().await;
    }

    pub(crate) async fn drain(&self) {
        self.stopping.cancel();
        self.tasks.close();
        self.tasks.wait().await;
    }
}
