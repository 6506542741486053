//! Shares of the processor for work that grows with the state, so that consensus and heartbeats never wait for a request.
//!
//! Work that can pause runs in slices of [`SLICE`], on at most half of the cores at a time. A request's first slice waits for
//! nothing, so small requests pass large ones, and one whose caller has left gets no further slice. Work that cannot pause
//! takes its thread out of the runtime.
//! Limits: one token has [`SLICED_REQUESTS`] requests between slices, and [`SCANS`] scans.

use std::num::NonZero;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::oneshot;

use super::budget::{AnswerAccount, FULL_SHARES};
use crate::ApiError;
use crate::fair_pool::{FairPool, Grant};

const SLICE: Duration = Duration::from_millis(1);
/// The time after which a core goes to the next request in any case.
const MAX_LEASE: Duration = Duration::from_millis(500);
const SLICED_REQUESTS: usize = 32;
const SCANS: usize = 2;

/// The pools of one agent.
#[derive(Debug)]
pub(super) struct Processor {
    cores: FairPool,
    /// Bounds the memory of unfinished work.
    sliced_requests: FairPool,
    scans: FairPool,
    urgent_scans: FairPool,
}

/// The slices of one piece of work. Drop it before waiting for anything else.
#[derive(Debug)]
pub struct Pace<'a> {
    account: &'a AnswerAccount,
    slice_began: Instant,
    admission: Option<Grant>,
    core: Option<Lease>,
}

/// The use of a core, until this is dropped.
#[derive(Debug)]
pub(super) struct Lease {
    _end: Option<oneshot::Sender<()>>,
}

impl Default for Processor {
    fn default() -> Self {
        let cores = (std::thread::available_parallelism().map_or(1, NonZero::get) / 2).max(1);
        Self {
            cores: FairPool::new(cores, cores),
            sliced_requests: FairPool::new(SLICED_REQUESTS, SLICED_REQUESTS * FULL_SHARES),
            urgent_scans: FairPool::new(SCANS, SCANS * FULL_SHARES),
            scans: FairPool::new(SCANS, SCANS * FULL_SHARES),
        }
    }
}

impl AnswerAccount {
    /// Begins work that can pause.
    #[must_use]
    pub fn pace(&self) -> Pace<'_> {
        Pace { account: self, slice_began: Instant::now(), admission: None, core: None }
    }

    /// Runs work that grows with the state and cannot pause, while another thread takes over this one's tasks.
    pub async fn scan<T>(&self, work: impl FnOnce() -> Result<T, ApiError>) -> Result<T, ApiError> {
        self.scan_in(&self.budget.processor.scans, work).await
    }

    /// The same for writes and monitoring, which wait for no reader.
    pub async fn urgent_scan<T>(&self, work: impl FnOnce() -> Result<T, ApiError>) -> Result<T, ApiError> {
        self.scan_in(&self.budget.processor.urgent_scans, work).await
    }

    async fn scan_in<T>(
        &self,
        pool: &FairPool,
        work: impl FnOnce() -> Result<T, ApiError>,
    ) -> Result<T, ApiError> {
        let _turn = self.queue_for(pool).await?;
        if Handle::current().runtime_flavor() == RuntimeFlavor::MultiThread {
            tokio::task::block_in_place(work)
        } else {
            work()
        }
    }

    /// Waits for a core, and then for all other tasks and sockets that are ready. A task of its own holds the core, so that a
    /// request which is not being polled cannot keep it from the others.
    pub(super) async fn next_slice(&self) -> Lease {
        let (budget, owner) = (Arc::clone(&self.budget), self.owner.clone());
        let (mut grant, granted) = oneshot::channel();
        tokio::spawn(async move {
            let _core = tokio::select! {
                core = budget.processor.cores.acquire(&owner, 1) => core,
                () = grant.closed() => return,
            };
            tokio::task::yield_now().await;

            let (end, ended) = oneshot::channel();
            if grant.send(end).is_ok() {
                let _ = tokio::time::timeout(MAX_LEASE, ended).await;
            }
        });
        Lease { _end: granted.await.ok() }
    }
}

impl Pace<'_> {
    /// Waits for the next slice if this one is used up. Call it before each small step.
    pub async fn step(&mut self) -> Result<(), ApiError> {
        if self.slice_began.elapsed() >= SLICE {
            self.admit().await?;
            self.pause().await;
        }
        Ok(())
    }

    /// Waits until the work may hold more memory than one slice fills.
    pub async fn admit(&mut self) -> Result<(), ApiError> {
        self.core = None;
        if self.admission.is_none() {
            self.admission =
                Some(self.account.queue_for(&self.account.budget.processor.sliced_requests).await?);
        }
        Ok(())
    }

    /// Waits for the next slice, whatever is left of this one.
    pub async fn pause(&mut self) {
        self.core = None;
        self.core = Some(self.account.next_slice().await);
        self.slice_began = Instant::now();
    }

    pub(super) fn account(&self) -> AnswerAccount {
        self.account.budget.account(self.account.owner.clone())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::super::AnswerBudget;
    use super::*;
    use crate::fair_pool::Owner;

    fn account() -> AnswerAccount {
        Arc::new(AnswerBudget::default()).account(Owner::Anonymous)
    }

    #[tokio::test]
    async fn other_tasks_run_between_slices() {
        let account = account();
        let (mut pace, other) = (account.pace(), tokio::spawn(async {}));
        pace.slice_began -= SLICE;
        pace.step().await.unwrap();
        assert!(other.is_finished());
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn other_tasks_run_during_a_scan() {
        let (sender, receiver) = mpsc::channel();
        let work = move || {
            tokio::spawn(async move { sender.send(()) });
            Ok(receiver.recv_timeout(Duration::from_secs(30)))
        };
        let scan = tokio::spawn(async move { account().scan(work).await });
        assert_eq!(scan.await.unwrap(), Ok(Ok(())));
    }
}
