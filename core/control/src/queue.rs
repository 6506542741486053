//! The queue of jobs as users see it: what waits, for what, and in which order.
//!
//! Limits: a position is the order in which jobs are tried. A job further back starts first if only it fits.

use std::collections::{BTreeMap, BTreeSet};

use model::{EvalStatus, Job};
use state::State;

use crate::turn::Turn;

/// The resource that the jobs of one queue compete for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Awaited<'a> {
    /// Room in this node pool.
    Pool(&'a str),
    /// This quota or concurrency limit.
    Limit(&'a str),
}

/// A job with allocations that could not be placed yet.
#[derive(Debug, Clone, Copy)]
pub struct Waiting<'a> {
    /// The job.
    pub job: &'a Job,
    /// Its priority and the start of its wait.
    pub turn: Turn,
}

/// Every queue with its jobs, the next one first.
#[must_use]
pub fn queues(state: &State) -> BTreeMap<Awaited<'_>, Vec<Waiting<'_>>> {
    let blocked = state.evals().filter(|eval| eval.status == EvalStatus::Blocked);
    let mut blocked: Vec<_> = blocked.map(|eval| (Turn::of_waiting(state, eval), eval)).collect();
    blocked.sort_unstable_by_key(|(turn, _)| *turn);
    // A system job may have an evaluation for each node.
    let mut seen = BTreeSet::new();
    let mut queues = BTreeMap::<_, Vec<_>>::new();
    for (turn, eval) in blocked {
        let Some(job) = state.job(&eval.job).filter(|job| !job.stop && seen.insert(&eval.job)) else {
            continue;
        };
        let awaited =
            if eval.quota.is_empty() { Awaited::Pool(&job.node_pool) } else { Awaited::Limit(&eval.quota) };
        queues.entry(awaited).or_default().push(Waiting { job, turn });
    }
    queues
}
