//! The evaluation that clients are told of each allocation.
//!
//! An allocation remembers the evaluation that changed it last; clients look for the one that placed it. That one was
//! stored by the same entry of the log. Limits: an evaluation that is forgotten is not found, and the last one is shown.

use std::collections::HashMap;

use model::{Alloc, DesiredStatus, EvalId, JobKey};
use parking_lot::Mutex;
use state::State;

use super::{AllocationStub, Id, StubParts};

/// Finds the evaluations that placed allocations. The evaluations of each job are looked through once for each state.
#[derive(Default)]
pub(crate) struct Placing(Mutex<Found>);

#[derive(Default)]
struct Found {
    state_index: u64,
    /// Evaluations that are over, by the index that stored them.
    over: HashMap<JobKey, HashMap<u64, EvalId>>,
}

impl Placing {
    /// The evaluation that placed an allocation, or changed it in place since.
    pub(crate) fn eval_of(&self, state: &State, alloc: &Alloc) -> EvalId {
        if alloc.desired == DesiredStatus::Run {
            return alloc.eval;
        }
        let mut found = self.0.lock();
        if found.state_index != state.index {
            *found = Found { state_index: state.index, over: HashMap::new() };
        }

        let over = found.over.entry(alloc.job_key()).or_insert_with_key(|job| {
            let evals = state
                .evals_of_job(job)
                .filter(|eval| eval.status.is_terminal() && !eval.records_earlier_time());
            evals.map(|eval| (eval.modify_index, eval.id)).collect()
        });
        over.get(&alloc.create_index).copied().unwrap_or(alloc.eval)
    }

    /// An allocation's stub with that evaluation.
    pub(crate) fn stub<'a>(&self, state: &State, alloc: &'a Alloc, parts: StubParts) -> AllocationStub<'a> {
        let mut stub = AllocationStub::new(alloc, parts);
        stub.eval_id = Id(self.eval_of(state, alloc).0);
        stub
    }
}
