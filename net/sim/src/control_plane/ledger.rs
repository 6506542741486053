//! Promises that owners got about their jobs, and what really runs.
//!
//! Limits: each job has one owner with one request under way. A request whose outcome is unknown may have been carried
//! out or not; a later one that was acknowledged settles it.

use std::collections::BTreeMap;

use model::JobKey;
use parking_lot::{Mutex, MutexGuard};

use super::processes::Processes;

/// The permitted states of a job: its owner's last acknowledged request, and later ones whose outcome is unknown.
#[derive(Clone, Debug, Default)]
pub(crate) struct Promise {
    /// Nothing before the first acknowledgement: the job may also not be there.
    pub(crate) acknowledged: Option<DesiredJob>,
    pub(crate) open: Vec<DesiredJob>,
}

/// The state that an owner wants a job to have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DesiredJob {
    /// The number of the owner's request that registered it.
    pub(crate) number: u64,
    /// The desired number of instances; none for a job without a count.
    pub(crate) count: Option<i64>,
    /// Whether it should be stopped.
    pub(crate) stopped: bool,
}

/// The promises made to all users.
#[derive(Debug, Default)]
pub struct Ledger {
    jobs: Mutex<BTreeMap<JobKey, Promise>>,
    /// The newest index that those know who follow a part of the state.
    seen: Mutex<BTreeMap<&'static str, u64>>,
    processes: Mutex<Processes>,
}

impl Ledger {
    /// A request is sent: from now on it may be carried out.
    pub(crate) fn sent(&self, job: &JobKey, desired: DesiredJob) {
        self.jobs.lock().entry(job.clone()).or_default().open.push(desired);
    }

    /// A request was acknowledged.
    pub(crate) fn acknowledge(&self, job: &JobKey, desired: DesiredJob) {
        self.jobs.lock().insert(job.clone(), Promise { acknowledged: Some(desired), open: Vec::new() });
    }

    /// A request was surely not carried out.
    pub(crate) fn refused(&self, job: &JobKey, desired: DesiredJob) {
        if let Some(promise) = self.jobs.lock().get_mut(job) {
            promise.open.retain(|open| *open != desired);
        }
    }

    /// Returns what a job may be.
    pub(crate) fn promise(&self, job: &JobKey) -> Promise {
        self.jobs.lock().get(job).cloned().unwrap_or_default()
    }

    /// Records the index of the newest record that the reader of a part of the state has seen.
    pub(crate) fn saw(&self, part: &'static str, newest: u64) {
        self.seen.lock().insert(part, newest);
    }

    /// Returns what who follows a part of the state saw last.
    pub(crate) fn seen(&self, part: &str) -> u64 {
        self.seen.lock().get(part).copied().unwrap_or(0)
    }

    /// Returns the processes of all hosts.
    pub(crate) fn processes(&self) -> MutexGuard<'_, Processes> {
        self.processes.lock()
    }

    /// Returns every job that was sent, with what it may be.
    pub(crate) fn promises(&self) -> BTreeMap<JobKey, Promise> {
        self.jobs.lock().clone()
    }

    /// Returns how many jobs were acknowledged.
    pub(crate) fn acknowledged(&self) -> u64 {
        self.jobs.lock().values().filter(|promise| promise.acknowledged.is_some()).count() as u64
    }
}
