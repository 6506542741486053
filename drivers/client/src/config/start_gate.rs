//! Start gate: the jobs whose allocations wait for their turn in a dev cluster.
//!
//! It is kept in memory only, so an interrupted start leaves no job held.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::JobKey;
use parking_lot::Mutex;

/// Jobs whose new allocations do not start yet. Clones share one set.
#[derive(Clone, Debug, Default)]
pub struct StartGate(Arc<Mutex<BTreeSet<JobKey>>>);

impl StartGate {
    /// Holds these jobs, and releases all others.
    pub fn hold_only(&self, jobs: BTreeSet<JobKey>) {
        *self.0.lock() = jobs;
    }

    pub(crate) fn holds(&self, job: &JobKey) -> bool {
        self.0.lock().contains(job)
    }
}
