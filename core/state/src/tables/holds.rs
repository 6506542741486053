//! Holds: the room that blocked evaluations keep from jobs behind them in the queue.

use std::sync::Arc;

use model::{Eval, EvalStatus, Hold, Job, Precedence};

use crate::State;

/// A hold that is in force.
#[derive(Debug, Clone, Copy)]
pub struct ActiveHold<'a> {
    /// The job that it is for.
    pub job: &'a Arc<Job>,
    /// That job's place in the queue.
    pub precedence: Precedence,
    /// The room.
    pub hold: &'a Arc<Hold>,
}

impl State {
    /// Returns the holds that are in force. One for an earlier version of its job is not.
    pub fn holds(&self) -> impl Iterator<Item = ActiveHold<'_>> {
        let evals = self.holding_evals.iter().filter(|_| self.config.queue().holds);
        evals.filter_map(|id| {
            let eval = self.eval(*id)?;
            let (job, hold) = (self.job(&eval.job)?, eval.hold.as_ref()?);
            let precedence = Precedence::of(job, eval.priority);
            (hold.job_modify_index == job.job_modify_index && !job.stop).then_some(ActiveHold {
                job,
                precedence,
                hold,
            })
        })
    }

    /// Updates the index of holds for an evaluation that is stored.
    pub(super) fn index_hold(&mut self, eval: &Eval) {
        let holds = eval.status == EvalStatus::Blocked
            && eval.hold.as_ref().is_some_and(|hold| !hold.nodes.is_empty());
        if holds {
            self.holding_evals.insert(eval.id);
        } else if self.holding_evals.contains(&eval.id) {
            self.holding_evals.remove(&eval.id);
        }
    }
}
