//! Turns: the order in which evaluations get workers, and their plans get room.

use std::cmp::Reverse;
use std::sync::Arc;

use model::{Eval, EvalId, Precedence};

/// The share of an evaluation that has not been through the queue.
const NEW: u64 = u64::MAX;

/// A place in the order: by priority, then fair share, then age. The smallest goes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Turn {
    priority: Reverse<i64>,
    share: u64,
    age: (u64, u64),
    id: EvalId,
}

impl Turn {
    /// The place of a new evaluation: behind those of its priority that come from the queue.
    #[must_use]
    pub const fn of(eval: &Eval) -> Self {
        let age = (eval.create_index, eval.create_time.0.unsigned_abs());
        Self { priority: Reverse(eval.priority as i64), share: NEW, age, id: eval.id }
    }

    /// The place of a job in the queue. `share` ranks its namespace, and is 0 without fair shares.
    pub(crate) const fn in_queue(precedence: Precedence, share: u64, id: EvalId) -> Self {
        Self { priority: precedence.priority, share, age: precedence.age, id }
    }

    /// The evaluation.
    #[must_use]
    pub const fn id(&self) -> EvalId {
        self.id
    }

    pub(crate) const fn priority(&self) -> i64 {
        self.priority.0
    }

    pub(crate) const fn share(&self) -> u64 {
        self.share
    }

    pub(crate) const fn is_from_queue(&self) -> bool {
        self.share != NEW
    }
}

/// An evaluation that wants a worker.
#[derive(Debug, Clone)]
pub struct QueuedEval {
    /// The evaluation.
    pub eval: Arc<Eval>,
    /// Its place among all others.
    pub turn: Turn,
    /// The number of times that its plan was sent back in favour of jobs that are ahead.
    pub postponed: u8,
}

impl QueuedEval {
    /// Queues a new evaluation.
    #[must_use]
    pub fn new(eval: Arc<Eval>) -> Self {
        Self { turn: Turn::of(&eval), eval, postponed: 0 }
    }
}
