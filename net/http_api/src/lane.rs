//! Lanes: long work that cannot pause runs beside the runtime, and each kind waits only for its like.
//!
//! A caller who leaves gives up their place in the queue. Work that has begun keeps its turn until it ends.
//! Limits: [`AT_ONCE`] pieces of work in each lane. The scheduler's lanes refuse after [`QUEUE_TIMEOUT`].

use std::num::NonZero;
use std::time::Duration;

use http::StatusCode;
use tokio::sync::Semaphore;

use crate::ApiError;

const AT_ONCE: usize = 2;
const QUEUE_TIMEOUT: Duration = Duration::from_secs(30);
/// One run of the scheduler gets this part of the cores, so that two full lanes leave half of them free.
const PART_OF_CORES: usize = 4 * AT_ONCE;

/// The turns of one kind of work.
pub(crate) struct Lane {
    turns: Semaphore,
    /// The text of the error after a panic.
    failure: &'static str,
}

impl Lane {
    pub(crate) const fn new(failure: &'static str) -> Self {
        Self { turns: Semaphore::const_new(AT_ONCE), failure }
    }

    /// Waits for a turn, and runs `work`. It should take its snapshot itself, so that the queue holds no old states.
    pub(crate) async fn run<T: Send + 'static>(
        &'static self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        self.spawn(self.turns.acquire().await, work).await
    }

    /// The same for work that calls the scheduler, whose parallel loops must stay out of rayon's global pool: real evaluations
    /// and plans queue there.
    pub(crate) async fn run_scheduler<T: Send + 'static>(
        &'static self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        let busy = |_| {
            ApiError::new(StatusCode::TOO_MANY_REQUESTS, "too many plans or explanations at once; try again")
        };
        let turn = tokio::time::timeout(QUEUE_TIMEOUT, self.turns.acquire()).await.map_err(busy)?;

        // In a shared pool, a thread that waits within a short run could pick up the whole of a long one.
        let in_own_pool = || {
            let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
            let pool = rayon::ThreadPoolBuilder::new().num_threads((cores / PART_OF_CORES).max(1)).build();
            pool.map(|pool| pool.install(work)).map_err(|error| ApiError::internal(error.to_string()))
        };
        self.spawn(turn, in_own_pool).await?
    }

    async fn spawn<T: Send + 'static>(
        &self,
        turn: impl Send + 'static,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        let done = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            work()
        });
        done.await.map_err(|_| ApiError::internal(self.failure))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use futures::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn work_is_not_begun_for_a_caller_who_has_left_the_queue() {
        static LANE: Lane = Lane::new("failed");
        let turns = [(); AT_ONCE].map(|()| LANE.turns.try_acquire().unwrap());
        let (sender, receiver) = mpsc::channel();
        assert!(LANE.run(move || sender.send(())).now_or_never().is_none());
        drop(turns);
        assert!(receiver.recv().is_err());
    }

    #[tokio::test]
    async fn the_scheduler_runs_on_no_thread_of_the_global_pool() {
        static LANE: Lane = Lane::new("failed");
        let threads = || rayon::broadcast(|_| std::thread::current().id());
        let own = LANE.run_scheduler(threads).await.unwrap();
        assert!(threads().iter().all(|thread| !own.contains(thread)));
    }
}
