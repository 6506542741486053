//! Storing evaluations, and what a completed one means for the others of its job.

use std::sync::Arc;

use model::{Eval, EvalId, EvalStatus, Name};

use super::{ApplyError, Change};
use crate::txn::Txn;

impl Txn<'_> {
    /// Stores evaluations in order.
    pub(super) fn store_evals(&mut self, evals: &[Eval]) {
        for eval in evals {
            self.store_eval(eval.clone());
        }
    }

    /// Forgets evaluations that somebody named; one that is gone already is no matter.
    pub(super) fn delete_evals(&mut self, ids: &[EvalId]) -> Result<(), ApplyError> {
        if !self.state.config.pause_eval_broker {
            return Err(ApplyError::BrokerEnabled);
        }
        for id in ids {
            let Some(eval) = self.state.eval(*id).cloned() else { continue };
            self.state.remove_eval(*id);
            self.changes.push(Change::EvalRemoved(*id));
            self.touched.insert(eval.job.clone(), true);
        }
        Ok(())
    }

    /// A job whose evaluation placed everything has nothing left to wait for.
    pub(crate) fn cancel_blocked(&mut self, done: &Eval) {
        let blocked: Vec<Arc<Eval>> = self
            .state
            .open_evals_of_job(&done.job)
            .filter(|eval| eval.status == EvalStatus::Blocked && eval.id != done.id)
            .cloned()
            .collect();
        for eval in blocked {
            let mut eval = Eval::clone(&eval);
            eval.status = EvalStatus::Canceled;
            eval.status_description = Name::from(format!("evaluation \"{}\" successful", done.id));
            self.store_eval(eval);
        }
    }
}
