//! Group commit: tasks that start together share their commits.
//!
//! A commit costs nearly the same whatever it holds. While starts are under way, it waits for them until [`PACE`] after the
//! end of the one before. So neither a start that is alone waits, nor the last one of many.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use crate::reports;

/// The longest that a commit waits for starts, counted from the end of the one before. Reports of starts go to the
/// servers no more often.
pub(super) const PACE: Duration = reports::LEAST;

/// The number of starts that are under way.
#[derive(Debug)]
pub(super) struct Starts(watch::Sender<usize>);

/// A start that counts as under way until this is dropped.
#[derive(Debug)]
pub(crate) struct Starting<'a>(&'a Starts);

impl Starts {
    pub(super) fn new() -> Self {
        Self(watch::Sender::new(0))
    }

    pub(super) fn begin(&self) -> Starting<'_> {
        self.count(|count| count + 1);
        Starting(self)
    }

    /// Waits until none is under way, but not beyond `latest`.
    pub(super) async fn gather(&self, latest: Instant) {
        if Instant::now() < latest {
            let mut count = self.0.subscribe();
            // Either way it is time to commit.
            let _ = tokio::time::timeout_at(latest, count.wait_for(|count| *count == 0)).await;
        }
    }

    /// Changes the number; only the end of the last start wakes whoever waits.
    fn count(&self, change: fn(usize) -> usize) {
        self.0.send_if_modified(|count| {
            *count = change(*count);
            *count == 0
        });
    }
}

impl Drop for Starting<'_> {
    fn drop(&mut self) {
        self.0.count(|count| count - 1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_commit_waits_only_while_a_start_is_under_way_and_not_beyond_the_pace() {
        let (starts, began) = (Starts::new(), Instant::now());
        starts.gather(began + PACE).await;
        assert_eq!(began.elapsed(), Duration::ZERO, "none is under way");

        let short = starts.begin();
        tokio::join!(starts.gather(began + PACE), async move {
            tokio::task::yield_now().await;
            drop(short);
        });
        assert_eq!(began.elapsed(), Duration::ZERO, "the last one has ended");

        let _endless = starts.begin();
        starts.gather(began).await;
        assert_eq!(began.elapsed(), Duration::ZERO, "the commit before is long ago");
        starts.gather(began + PACE).await;
        assert!((PACE..PACE * 2).contains(&began.elapsed()));
    }
}
