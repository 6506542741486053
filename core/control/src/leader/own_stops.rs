//! The time of an evaluation that ends the wait for a client's own stop (`stop_on_client_after`).
//!
//! If it came early, two copies of an instance would run. Its date may be by another leader's clock, or from before a jump.

use std::sync::Arc;

use model::{CLOCK_SKEW, Eval, Nanos, Timestamp};
use state::{Command, State};

use super::Leader;
use crate::gc::is_delayed_replacement;
use crate::server::Action;

impl Leader {
    /// Hands a pending evaluation to the broker. One that ends such a wait is due when the whole wait has passed from now, or when its
    /// date has passed on every clock that is nearly right. A date that has passed already may be by a wrong clock, and does not count.
    /// After a jump it gets a new date, which the next leader needs too.
    pub(super) fn enqueue(&mut self, now: Timestamp, mut eval: Arc<Eval>, actions: &mut Vec<Action>) {
        if let Some(wait) = wait_ended_by(&self.snapshot, &eval) {
            let eval = Arc::make_mut(&mut eval);
            let earliest = self.trust.earliest_end(wait);
            if eval.wait_until < earliest {
                eval.wait_until = earliest;
                self.insist(now, Command::UpsertEvals(vec![eval.clone()]), actions);
            }
            let by_date = eval.wait_until + CLOCK_SKEW;
            eval.wait_until = if by_date < now { now + wait } else { by_date.min(now + wait) };
        }
        self.broker.enqueue(now, eval);
    }
}

/// Returns the whole length of the wait that an evaluation ends, if there is one.
fn wait_ended_by(state: &State, eval: &Eval) -> Option<Nanos> {
    if !is_delayed_replacement(eval) {
        return None;
    }
    let lost = state
        .allocs_of_job(&eval.job)
        .filter(|alloc| alloc.followup_eval == eval.id && alloc.client_terminal());
    lost.filter(|alloc| state.awaits_own_stop(alloc)).filter_map(|alloc| state.time_to_own_stop(alloc)).max()
}
