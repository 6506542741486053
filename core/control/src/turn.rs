//! Turns of evaluations: the order in which evaluations get what is free.
//!
//! Highest priority first, then the oldest. One that was tried in vain keeps its place: what it left to wait for room is as
//! old as itself.

use std::cmp::Reverse;
use std::sync::Arc;

use model::{Eval, EvalId, EvalTrigger, Timestamp};
use state::State;

/// Evaluations that are looked at to find the first one of a wait; each failed attempt adds one.
const MAX_CHAIN: usize = 64;

/// A place in the order; the smallest goes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Turn {
    priority: Reverse<i64>,
    /// Index and time of the first evaluation of the wait.
    since: (u64, Timestamp),
    id: EvalId,
}

impl Turn {
    /// The place of an evaluation by its own age.
    #[must_use]
    pub const fn of(eval: &Eval) -> Self {
        Self {
            priority: Reverse(eval.priority as i64),
            since: (eval.create_index, eval.create_time),
            id: eval.id,
        }
    }

    /// The place of an evaluation that waits for room: that of the first one which found none.
    #[must_use]
    pub fn of_waiting(state: &State, eval: &Eval) -> Self {
        let mut turn = Self::of(eval);
        // An evaluation stores priorities up to 255; beyond that, its job knows.
        if let Some(job) = state.job(&eval.job).filter(|_| eval.priority == u8::MAX) {
            turn.priority = turn.priority.min(Reverse(job.priority));
        }
        let mut last = eval;
        for _ in 0..MAX_CHAIN {
            let goes_on = matches!(
                last.trigger,
                EvalTrigger::QueuedAllocs | EvalTrigger::MaxPlanAttempts | EvalTrigger::FailedFollowUp
            );
            let Some(previous) = state.eval(last.previous).filter(|_| goes_on) else { break };
            turn.since = turn.since.min((previous.create_index, previous.create_time));
            last = previous;
        }
        turn
    }

    /// The evaluation.
    #[must_use]
    pub const fn id(&self) -> EvalId {
        self.id
    }

    /// The priority that it waits with.
    #[must_use]
    pub const fn priority(&self) -> i64 {
        self.priority.0
    }

    /// Returns the time at which the wait began.
    #[must_use]
    pub const fn since(&self) -> Timestamp {
        self.since.1
    }

    /// The same evaluation in the place of one that it replaces, if that is a better one.
    #[must_use]
    pub fn instead_of(self, replaced: &Self) -> Self {
        Self { since: self.since.min(replaced.since), ..self }
    }
}

/// An evaluation that wants a worker, and why.
#[derive(Debug, Clone)]
pub struct QueuedEval {
    /// The evaluation.
    pub eval: Arc<Eval>,
    /// Its place among all others.
    pub turn: Turn,
    /// The last index at which there was no room for it, if it was woken since there may be some.
    pub woken_after: Option<u64>,
    /// The number of times that it yielded to better ones after a worker had planned it.
    pub postponed: u8,
}

impl QueuedEval {
    /// Queues a new evaluation.
    #[must_use]
    pub fn new(eval: Arc<Eval>) -> Self {
        Self { turn: Turn::of(&eval), eval, woken_after: None, postponed: 0 }
    }
}
