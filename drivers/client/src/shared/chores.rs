//! A queue for short work that blocks, in front of tokio's threads for such.
//!
//! Purpose: tokio starts a thread whenever none is idle, and one that waits for a core is not. With full cores it starts
//! dozens for work that a few do. Here the next thread is only asked for once the last one runs, and takes on work until
//! none is left. Work never waits behind other work that hangs: while any waits, a thread is on its way.
//! Limits: the queue is as long as its callers' throttle lets it be.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;
use tokio::task::spawn_blocking;

/// Work that sends its own result.
type Chore = Box<dyn FnOnce() + Send>;

/// The work that waits for a thread.
#[derive(Clone, Default)]
pub(super) struct Chores(Arc<Mutex<Queue>>);

#[derive(Default)]
struct Queue {
    waiting: VecDeque<Chore>,
    /// Whether a thread was asked for that does not run yet.
    summoned: bool,
}

impl Chores {
    /// Runs work on a thread that may block; `None` if it panics. The work goes on when this is dropped.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        let (done, result) = oneshot::channel();
        self.add(Box::new(move || drop(done.send(work()))));
        result.await.ok()
    }

    fn add(&self, chore: Chore) {
        let mut queue = self.0.lock();
        queue.waiting.push_back(chore);
        self.summon(queue);
    }

    /// Asks for a thread if work waits and none is on its way.
    fn summon(&self, mut queue: MutexGuard<'_, Queue>) {
        if queue.summoned || queue.waiting.is_empty() {
            return;
        }
        queue.summoned = true;
        drop(queue);
        let chores = self.clone();
        drop(spawn_blocking(move || chores.work()));
    }

    fn work(&self) {
        let mut queue = self.0.lock();
        queue.summoned = false;
        while let Some(chore) = queue.waiting.pop_front() {
            self.summon(queue);
            chore();
            queue = self.0.lock();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use super::*;

    #[tokio::test]
    async fn no_chore_waits_behind_one_that_hangs() {
        let (chores, all) = (Chores::default(), Arc::new(Barrier::new(3)));
        let meet = |number: u8| {
            let all = Arc::clone(&all);
            chores.run(move || {
                all.wait();
                number
            })
        };
        assert_eq!(tokio::join!(meet(1), meet(2), meet(3)), (Some(1), Some(2), Some(3)));
    }

    #[tokio::test]
    async fn a_chore_that_panics_takes_no_other_along() {
        let chores = Chores::default();
        let results = tokio::join!(chores.run::<u8>(|| panic!("on purpose")), chores.run(|| 7));
        assert_eq!(results, (None, Some(7)));
    }
}
