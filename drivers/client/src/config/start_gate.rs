//! Start gate: the jobs whose allocations wait for their turn in a dev cluster.
//!
//! It is kept in memory only, so an interrupted start leaves no job held.

use std::collections::BTreeSet;

use model::JobKey;
use tokio::sync::watch;

/// Jobs whose new allocations do not start yet. Clones share one set.
#[derive(Clone, Debug, Default)]
pub struct StartGate(watch::Sender<BTreeSet<JobKey>>);

impl StartGate {
    /// Holds these jobs, and releases all others.
    pub fn hold_only(&self, jobs: BTreeSet<JobKey>) {
        self.0.send_replace(jobs);
    }

    /// Waits until a job is not held.
    pub(crate) async fn released(&self, job: &JobKey) {
        // The sender is `self`, so the channel stays open.
        let _ = self.0.subscribe().wait_for(|held| !held.contains(job)).await;
    }
}
