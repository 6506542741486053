//! Hand-over of work to a thread of rayon, while the caller applies another part of a large plan.
//!
//! Limits: nobody waits for a thread to become free. What none has begun in time, the caller does itself.

use std::mem::take;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

/// Below this many allocations waking a thread would cost more than it saves.
pub(super) const PARALLEL_FROM: usize = 128;

/// What is lent, and the work on it that nobody has begun.
struct Task<T> {
    lent: T,
    work: Option<fn(&mut T)>,
}

/// Has `work` done on `lent` once, beside `meanwhile` or after it. Returns what was lent, and the result of `meanwhile`.
pub(super) fn hand_over<T: Default + Send + 'static, R>(
    lent: T,
    work: fn(&mut T),
    meanwhile: impl FnOnce() -> R,
) -> (T, R) {
    let task = Arc::new(Mutex::new(Task { lent, work: Some(work) }));
    let theirs = Arc::clone(&task);
    rayon::spawn(move || drop(complete(&theirs)));
    let result = meanwhile();
    let lent = take(&mut complete(&task).lent);
    (lent, result)
}

/// Does the work. Whoever comes second finds nothing to do.
fn complete<T>(task: &Mutex<Task<T>>) -> MutexGuard<'_, Task<T>> {
    let mut guard = task.lock();
    if let Some(work) = guard.work.take() {
        work(&mut guard.lent);
    }
    guard
}

#[cfg(test)]
mod tests {
    use super::hand_over;

    #[test]
    fn the_work_is_done_once_whoever_comes_first() {
        for round in 0..100_u32 {
            assert_eq!(hand_over(round, |count: &mut u32| *count += 1, || "own"), (round + 1, "own"));
        }
    }
}
