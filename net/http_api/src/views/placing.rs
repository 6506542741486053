//! The evaluation that clients are told of each allocation.
//!
//! An allocation remembers the evaluation that changed it last; clients look for the one that placed it. That one was
//! stored by the same entry of the log. Limits: an evaluation that is forgotten is not found, and the last one is shown.

use std::collections::HashMap;

use model::{Alloc, DesiredStatus, EvalId, JobKey};
use serde_json::Value;
use state::State;

/// Finds the evaluations that placed allocations. The evaluations of each job are looked through once.
pub(crate) struct Placing<'a> {
    state: &'a State,
    /// Evaluations that are over, by the index that stored them.
    over: HashMap<JobKey, HashMap<u64, EvalId>>,
}

impl<'a> Placing<'a> {
    pub(crate) fn new(state: &'a State) -> Self {
        Self { state, over: HashMap::new() }
    }

    /// The evaluation that placed an allocation, or changed it in place since.
    pub(crate) fn eval_of(&mut self, alloc: &Alloc) -> EvalId {
        if alloc.desired == DesiredStatus::Run {
            return alloc.eval;
        }
        let state = self.state;
        let over = self.over.entry(alloc.job_key()).or_insert_with_key(|job| {
            let evals = state.evals_of_job(job).filter(|eval| eval.status.is_terminal());
            evals.map(|eval| (eval.modify_index, eval.id)).collect()
        });
        over.get(&alloc.create_index).copied().unwrap_or(alloc.eval)
    }

    /// An allocation's view with that evaluation.
    pub(crate) fn shown(&mut self, alloc: &Alloc, mut view: Value) -> Value {
        view["EvalID"] = self.eval_of(alloc).text().into();
        view
    }
}
