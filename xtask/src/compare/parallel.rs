//! A parallel map for work that mostly waits.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Applies `work` to all items, `jobs` at a time, and returns the results in the items' order.
pub(super) fn map<T: Sync, R: Send + Sync>(
    items: &[T],
    jobs: usize,
    work: impl Fn(&T) -> R + Sync,
) -> Vec<R> {
    let slots: Vec<_> = items.iter().map(|item| (item, OnceLock::new())).collect();
    let next = AtomicUsize::new(0);

    std::thread::scope(|scope| {
        for _ in 0..jobs.max(1).min(items.len()) {
            scope.spawn(|| {
                while let Some((item, result)) = slots.get(next.fetch_add(1, Ordering::Relaxed)) {
                    result.get_or_init(|| work(item));
                }
            });
        }
    });
    slots.into_iter().filter_map(|(_, result)| result.into_inner()).collect()
}
