//! The processes and the memory that all templates of a node share.

use std::collections::HashMap;
use std::sync::Arc;

use model::JobKey;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Bytes of a task's template sources, and again of the files that they read.
pub(crate) const MAX_TASK_FILES: usize = 64 << 20;
/// Bytes of a task's `env` templates: more than Linux passes to a program.
pub(crate) const MAX_ENV_BYTES: usize = 8 << 20;
/// Lines of those, since a short one takes many times its length in memory.
pub(crate) const MAX_ENV_LINES: usize = 100_000;
/// Bytes of files and results that the agent holds for all tasks, beyond their allowances.
pub(crate) const MAX_NODE_BYTES: usize = 128 << 20;
/// Bytes that need no reservation, so that large templates cannot crowd out ordinary ones.
pub(crate) const ALLOWANCE: usize = 1 << 20;
/// Renderer processes at the same time.
const MAX_RENDERERS: usize = 2;

pub(crate) struct RenderBudget {
    renderers: Arc<Semaphore>,
    /// One permit for each job that is rendering.
    jobs: Mutex<HashMap<JobKey, Arc<Semaphore>>>,
    /// One permit for each byte.
    memory: Arc<Semaphore>,
}

/// The right to run one renderer process, or to gather its input.
pub(crate) struct Turn {
    _renderer: OwnedSemaphorePermit,
    _job: OwnedSemaphorePermit,
}

impl Default for RenderBudget {
    fn default() -> Self {
        Self {
            renderers: Arc::new(Semaphore::new(MAX_RENDERERS)),
            jobs: Mutex::default(),
            memory: Arc::new(Semaphore::new(MAX_NODE_BYTES)),
        }
    }
}

impl RenderBudget {
    /// Waits for a renderer. A job gets one at a time, so that its slow templates leave the other to other jobs.
    pub(crate) async fn turn(&self, job: JobKey) -> Turn {
        let job_queue = {
            let mut jobs = self.jobs.lock();
            jobs.retain(|_, queue| Arc::strong_count(queue) > 1);
            Arc::clone(jobs.entry(job).or_insert_with(|| Arc::new(Semaphore::new(1))))
        };

        let job = job_queue.acquire_owned().await.expect("the semaphore is never closed");
        let renderer =
            Arc::clone(&self.renderers).acquire_owned().await.expect("the semaphore is never closed");
        Turn { _renderer: renderer, _job: job }
    }

    /// Reserves room for so many bytes of one task, until the permit is dropped.
    pub(crate) fn reserve(&self, bytes: usize) -> Option<OwnedSemaphorePermit> {
        let excess = u32::try_from(bytes.saturating_sub(ALLOWANCE)).ok()?;
        Arc::clone(&self.memory).try_acquire_many_owned(excess).ok()
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn a_job_gets_one_of_the_two_renderers() {
        let budget = RenderBudget::default();
        let turn =
            |id: &str| budget.turn(JobKey { namespace: "default".into(), id: id.into() }).now_or_never();

        let turns = ["a", "a", "b", "c"].map(turn);
        assert_eq!(turns.map(|turn| turn.is_some()), [true, false, true, false]);
        assert!(turn("c").is_some());
    }

    #[test]
    fn small_templates_fit_when_large_ones_have_taken_everything() {
        let budget = RenderBudget::default();
        let everything = budget.reserve(MAX_NODE_BYTES + ALLOWANCE).unwrap();
        assert!(budget.reserve(ALLOWANCE).is_some());
        assert!(budget.reserve(ALLOWANCE + 1).is_none());

        drop(everything);
        assert!(budget.reserve(ALLOWANCE + 1).is_some());
    }
}
