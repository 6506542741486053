//! Concurrency limit for operations that may hang, such as those on a dead mount.
//!
//! Limits: [`AT_ONCE`] operations run at a time, not counting those that have taken [`SLOW`], and [`MAX_OPEN`] in all. Each may
//! hold a thread, and cannot be cancelled.

use std::pin::pin;
use std::time::Duration;

use tokio::sync::Semaphore;

const AT_ONCE: usize = 8;
const SLOW: Duration = Duration::from_secs(5);
pub(super) const MAX_OPEN: usize = 96;

pub(super) struct Throttle {
    open: Semaphore,
    recent: Semaphore,
}

impl Throttle {
    pub(super) fn new() -> Self {
        Self { open: Semaphore::new(MAX_OPEN), recent: Semaphore::new(AT_ONCE) }
    }

    pub(super) async fn run(&self, operation: impl Future<Output = ()>) {
        let _open = self.open.acquire().await;
        let recent = self.recent.acquire().await;
        let mut operation = pin!(operation);
        if tokio::time::timeout(SLOW, &mut operation).await.is_err() {
            drop(recent);
            operation.await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn operations_that_hang_make_room_for_others_up_to_a_bound() {
        let (throttle, begun) = (Throttle::new(), Cell::new(0));
        let hang = async || {
            begun.set(begun.get() + 1);
            std::future::pending::<()>().await;
        };
        let mut all = futures::future::join_all((0..2 * MAX_OPEN).map(|_| throttle.run(hang())));

        for (wait, expected) in [(SLOW / 2, AT_ONCE), (SLOW, 2 * AT_ONCE), (SLOW * 100, MAX_OPEN)] {
            tokio::time::timeout(wait, &mut all).await.unwrap_err();
            assert_eq!(begun.get(), expected);
        }
    }
}
