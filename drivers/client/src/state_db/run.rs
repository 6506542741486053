//! The loop that writes what was put.
//!
//! ```text
//! writing ── a write fails ──▶ failing: every RETRY all of it is tried anew, who waits is told at once
//!    ▲                            │
//!    └────────── it is written ───┘
//! ```

use std::sync::Arc;
use std::time::Duration;

use model::Name;
use tokio::time::Instant;

use super::file::Writes;
use super::pace::PACE;
use super::write::{Inner, NotRecorded, StateDb, Waiting};

/// The longest delay for writes that nobody waits for.
const LAZY: Duration = Duration::from_millis(50);
/// Time between two tries to write everything anew.
const RETRY: Duration = Duration::from_secs(2);
/// The time after which a disk that has not answered counts as hung.
const HUNG: Duration = Duration::from_secs(30);

/// The reason why the state is not being written.
#[derive(Clone, Debug)]
pub(crate) enum WriteProblem {
    Hung,
    Failed(Name),
}

impl StateDb {
    /// Commits what is written, for ever; to be aborted after a last [`StateDb::synced`].
    pub(crate) async fn run(self) {
        let Some(inner) = self.0 else { return };
        // Once a write has failed: when everything is tried again.
        let mut retry_at: Option<Instant> = None;
        let mut gather_until = Instant::now();
        loop {
            let lazy = async {
                inner.lazy.notified().await;
                tokio::time::sleep(LAZY).await;
            };
            tokio::select! {
                () = inner.urgent.notified() => {}
                () = lazy, if retry_at.is_none() => {}
                () = tokio::time::sleep_until(retry_at.unwrap_or_else(Instant::now)), if retry_at.is_some() => {}
            }
            if retry_at.is_some_and(|at| Instant::now() < at) {
                tell(inner.take_waiting(), Err(NotRecorded));
                continue;
            }
            inner.starts.gather(gather_until).await;
            let (writes, waiting) = inner.take(retry_at.is_some());
            let written = inner.write(writes).await;
            gather_until = Instant::now() + PACE;
            retry_at = written.is_err().then(|| Instant::now() + RETRY);
            tell(waiting, written);
        }
    }
}

impl Inner {
    /// Writes where that may block, and notes whether it is possible.
    async fn write(&self, writes: Writes) -> Result<(), NotRecorded> {
        let file = Arc::clone(&self.file);
        let written = tokio::task::spawn_blocking(move || file.lock().write(&writes));
        let written = report_hang(written, || {
            self.problem.send_replace(Some(WriteProblem::Hung));
        });
        let problem = match written.await {
            Ok(written) => written.err().map(|error| error.to_string()),
            Err(error) => Some(error.to_string()),
        };
        // The first failure says why; later ones may only say that there was one.
        self.problem.send_if_modified(|known| {
            let is_new = known.is_some() != problem.is_some() || matches!(known, Some(WriteProblem::Hung));
            if is_new {
                *known = problem.as_deref().map(|text| WriteProblem::Failed(text.into()));
            }
            is_new
        });
        if problem.is_some() { Err(NotRecorded) } else { Ok(()) }
    }
}

/// Awaits work on a disk, which cannot be cancelled, and calls `report` if it takes longer than [`HUNG`].
pub(crate) async fn report_hang<T>(mut work: impl Future<Output = T> + Unpin, report: impl FnOnce()) -> T {
    if let Ok(done) = tokio::time::timeout(HUNG, &mut work).await {
        return done;
    }
    report();
    work.await
}

fn tell(waiting: Vec<Waiting>, result: Result<(), NotRecorded>) {
    for waiting in waiting {
        // Whoever went away does not need to know.
        let _ = waiting.send(result);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_work_that_hangs_is_reported_and_it_is_still_awaited() {
        for (takes, expected) in [(HUNG / 2, None), (HUNG * 3, Some(HUNG.as_secs()))] {
            let (began, mut reported) = (Instant::now(), None);
            let work = Box::pin(tokio::time::sleep(takes));
            report_hang(work, || reported = Some(began.elapsed().as_secs())).await;
            assert_eq!(reported, expected);
            assert!(began.elapsed() >= takes);
        }
    }
}
