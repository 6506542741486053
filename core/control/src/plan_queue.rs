//! The leader's queue of plans, in the order of their evaluations: highest priority first, then the oldest.
//!
//! Limits: [`CAPACITY`] plans; a worker whose plan finds no room gives its evaluation back.

use std::collections::BTreeMap;

use model::Outcome;

use crate::eval_broker::TokenError;
use crate::token::Token;
use crate::turn::Turn;

/// Plans that may wait.
pub const CAPACITY: usize = 4_096;

/// Names a call of the shell that waits for an answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct CallId(pub u64);

/// The reason that a plan was not verified or not committed. The evaluation must be handed back.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PlanError {
    /// This server is not the leader.
    #[error("this server is not the leader")]
    NotLeader,
    /// The worker lost the evaluation.
    #[error("the plan's evaluation belongs to another worker")]
    Token(#[from] TokenError),
    /// Too many plans wait.
    #[error("the plan queue is full")]
    QueueFull,
    /// Leadership was lost while the plan was being committed: its outcome is open.
    #[error("the plan was not committed")]
    NotCommitted,
}

/// A plan that waits.
#[derive(Debug, Clone)]
pub struct QueuedPlan {
    /// The call to answer.
    pub call: CallId,
    /// Proves ownership of the evaluation.
    pub token: Token,
    /// Plan, evaluation and created evaluations.
    pub outcome: Box<Outcome>,
    /// The place of the evaluation.
    pub turn: Turn,
}

/// The queue.
#[derive(Debug, Default)]
pub struct PlanQueue {
    plans: BTreeMap<(Turn, CallId), QueuedPlan>,
}

impl PlanQueue {
    /// Adds a plan.
    ///
    /// # Errors
    /// There is no room.
    pub fn push(&mut self, plan: QueuedPlan) -> Result<(), PlanError> {
        if self.plans.len() >= CAPACITY {
            return Err(PlanError::QueueFull);
        }
        self.put_back(plan);
        Ok(())
    }

    /// Takes the best plan.
    pub fn pop(&mut self) -> Option<QueuedPlan> {
        self.plans.pop_first().map(|(_, plan)| plan)
    }

    /// Puts back a plan that was taken.
    pub fn put_back(&mut self, plan: QueuedPlan) {
        self.plans.insert((plan.turn, plan.call), plan);
    }

    /// Returns the number of queued plans.
    #[must_use]
    pub fn len(&self) -> usize {
        self.plans.len()
    }

    /// Whether none waits.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.plans.is_empty()
    }
}
