//! The time of an evaluation that ends the wait for a client's own stop (`stop_on_client_after`).
//!
//! If it came early, two copies of an instance would run. Its date may be by another leader's clock, or from before a jump, so each
//! leader measures the whole wait itself.

use std::sync::Arc;

use model::{Eval, Nanos, Timestamp};
use state::State;

use super::Leader;

impl Leader {
    /// Hands a pending evaluation to the broker, which keeps the time of one that it has already.
    pub(super) fn enqueue(&mut self, now: Timestamp, mut eval: Arc<Eval>) {
        if let Some(wait) = wait_ended_by(&self.snapshot, &eval) {
            Arc::make_mut(&mut eval).wait_until = now + wait;
        }
        self.broker.enqueue(now, eval);
    }
}

/// Returns the whole length of the wait that an evaluation ends, if there is one.
fn wait_ended_by(state: &State, eval: &Eval) -> Option<Nanos> {
    state.allocs_delayed_by(eval).filter_map(|alloc| Some(state.own_stop_wait(alloc)?.length)).max()
}
