//! The time of an evaluation that ends the wait for a client's own stop (`stop_on_client_after`).
//!
//! If it came early, two copies of an instance would run. Its date may be by another leader's clock, or from before a jump, so each
//! leader measures the whole wait itself.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, ClientStatus, Eval, EvalId, EvalTrigger, Nanos, StopReason, Timestamp};
use state::State;

use super::Leader;
use crate::delivery::Progress;

impl Leader {
    /// Hands a pending evaluation to the broker, which keeps the time of one that it has already.
    pub(super) fn enqueue(&mut self, now: Timestamp, mut eval: Arc<Eval>) {
        if let Some(wait) = wait_ended_by(&self.snapshot, &eval) {
            Arc::make_mut(&mut eval).wait_until = now + wait;
        } else if is_needless(&self.snapshot, &eval) {
            Arc::make_mut(&mut eval).wait_until = now;
        }
        self.broker.enqueue(now, eval);
    }

    /// Makes those of some follow-ups due whose allocations have all ended. A job is not over while it has one.
    pub(super) fn end_needless_waits(&mut self, now: Timestamp, followups: &BTreeSet<EvalId>) {
        let state = Arc::clone(&self.snapshot);
        for eval in followups.iter().filter_map(|id| state.eval(*id)) {
            if self.broker.progress(eval.id) == Some(Progress::Stalled) && is_needless(&state, eval) {
                self.broker.discard(now, eval.id);
                self.enqueue(now, Arc::clone(eval));
            }
        }
    }
}

/// Returns the whole length of the wait that an evaluation ends, if there is one.
fn wait_ended_by(state: &State, eval: &Eval) -> Option<Nanos> {
    let lost = state.allocs_delayed_by(eval).filter(|alloc| alloc.client == ClientStatus::Lost);
    lost.filter_map(|alloc| Some(state.own_stop_wait(alloc)?.length)).max()
}

/// Returns the evaluations that an allocation's end may have made needless.
pub(super) fn waits_ended_with(state: &State, alloc: &Alloc) -> Vec<EvalId> {
    if !alloc.client_terminal() {
        return Vec::new();
    }
    let is_concerned = |eval: &&Arc<Eval>| {
        eval.trigger == EvalTrigger::MaxDisconnectTimeout
            || (eval.id == alloc.followup_eval && alloc.reason == StopReason::Lost)
    };
    state.open_evals_of_job(&alloc.job_key()).filter(is_concerned).map(|eval| eval.id).collect()
}

/// Whether an evaluation follows up lost allocations that have all reported their ends, or ends `lost_after` in a job of which
/// nothing runs any more.
fn is_needless(state: &State, eval: &Eval) -> bool {
    if eval.trigger == EvalTrigger::MaxDisconnectTimeout {
        return state.allocs_of_job(&eval.job).all(|alloc| alloc.client_terminal());
    }
    let has_reported = |alloc: &Arc<Alloc>| {
        alloc.reason == StopReason::Lost
            && matches!(alloc.client, ClientStatus::Complete | ClientStatus::Failed)
    };
    let mut its = state.allocs_delayed_by(eval).peekable();
    its.peek().is_some() && its.all(has_reported)
}
