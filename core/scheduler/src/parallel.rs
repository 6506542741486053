//! Work on all nodes at once: sequential for few, in chunks on rayon's threads for many.
//!
//! Results come in the order of the nodes, so the number of threads changes nothing but the time.

use std::ops::Range;

use rayon::prelude::*;

/// Below this many items the threads would cost more than they save.
const PARALLEL_FROM: usize = 4_096;
const COSTLY_PARALLEL_FROM: usize = 32;

/// Like [`map_nodes`], for work that reads every allocation of a node.
pub(crate) fn map_costly<T: Sync, R: Send>(items: &[T], f: impl Fn(&T) -> R + Sync + Send) -> Vec<R> {
    if items.len() < COSTLY_PARALLEL_FROM {
        return items.iter().map(f).collect();
    }
    items.par_iter().map(f).collect()
}

/// Divides `0..chunks` among the threads if the chunks have enough `items`, and merges the results in order.
pub(crate) fn map_runs<R: Send>(
    chunks: usize,
    items: usize,
    map: impl Fn(Range<usize>) -> R + Sync + Send,
    merge: impl Fn(R, R) -> R + Sync + Send,
) -> R {
    if items < PARALLEL_FROM {
        return map(0..chunks);
    }

    let runs = rayon::current_num_threads().min(items / (PARALLEL_FROM / 4));
    let results = (0..runs).into_par_iter().map(|run| map(run * chunks / runs..(run + 1) * chunks / runs));
    results.reduce_with(merge).expect("there is at least one run")
}

/// Calls `f` on every item and returns the results in order.
pub(crate) fn map_nodes<T: Sync, R: Send>(items: &[T], f: impl Fn(&T) -> R + Sync + Send) -> Vec<R> {
    if items.len() < PARALLEL_FROM {
        return items.iter().map(f).collect();
    }
    items.par_iter().with_min_len(PARALLEL_FROM / 4).map(f).collect()
}
