//! Deliveries of evaluations to workers: how often each was handed out, and what became of it.

use std::sync::Arc;

use model::{Eval, EvalId, Name, Nanos, Timestamp};

use crate::token::Token;

/// The broker's settings that an operator may change.
#[derive(Debug, Clone, Copy)]
pub struct BrokerOptions {
    /// A worker that is silent for this long has lost its evaluation.
    pub nack_timeout: Nanos,
    /// Deliveries before an evaluation is given up.
    pub delivery_limit: u32,
    /// Delay after the first nack.
    pub first_delay: Nanos,
    /// Further delay for each later nack.
    pub later_delay: Nanos,
    /// Evaluations tracked at a time.
    pub capacity: usize,
}

impl Default for BrokerOptions {
    fn default() -> Self {
        Self {
            nack_timeout: Nanos::from_secs(60),
            delivery_limit: 3,
            first_delay: Nanos::from_secs(1),
            later_delay: Nanos::from_secs(20),
            capacity: 1_000_000,
        }
    }
}

/// An evaluation handed to a worker.
#[derive(Debug, Clone, PartialEq)]
pub struct Delivery {
    /// The evaluation.
    pub eval: Arc<Eval>,
    /// Proves to the plan queue and to ack that the worker still owns it.
    pub token: Token,
    /// Plan on a state of at least this index.
    pub wait_index: u64,
}

/// The reason for refusing an ack, a nack or a plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// The evaluation is with no worker.
    #[error("evaluation {0} is not outstanding")]
    NotOutstanding(EvalId),
    /// Another worker has it.
    #[error("evaluation {0} is outstanding under another token")]
    OtherToken(EvalId),
}

/// The effect of an ack or a nack beyond the evaluation itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Nacked {
    /// It will be delivered again at this time.
    Again(Timestamp),
    /// It was delivered too often: see [`crate::eval_broker::EvalBroker::take_failed`].
    Failed,
}

/// An evaluation that was delivered too often.
#[derive(Debug, Clone, PartialEq)]
pub struct GivenUp {
    /// The evaluation.
    pub eval: Arc<Eval>,
    /// The panic that its last delivery ended in; none when workers were silent or gave it back.
    pub panic: Option<Name>,
}

/// The stage of an evaluation that the broker has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// It waits for a worker.
    Ready,
    /// A worker has it, and no plan of it has passed verification whole.
    Planning,
    /// Its plan is being committed, and places all that was missing.
    Placed,
    /// Its plan is being committed, and it goes on waiting for room.
    StillBlocked,
    /// It waits for its time, for a retry or for another evaluation of its job.
    Stalled,
}
