//! Giving short faults their full grace again when the leader's machines begin. The date may have jumped, and no recovery could be
//! reported without a leader.
//!
//! A fault is dated by the last change of its allocation, and an empty transition is a change that servers of every version apply.

use model::{AllocId, AllocTransition, Timestamp};
use state::availability::is_in_grace;
use state::{Change, Command};

use super::Leader;
use super::proposals::Purpose;
use crate::drainer::BATCH;
use crate::server::Action;

impl Leader {
    /// Restarts the graces that had not ended by the last entry.
    pub(super) fn restart_stored_graces(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        let state = &self.snapshot;
        let faulty = state.allocs().filter(|alloc| is_in_grace(state, state.now, alloc));
        let faulty: Vec<AllocId> = faulty.map(|alloc| alloc.id).collect();
        self.restart_graces(now, &faulty, actions);
    }

    /// Restarts the graces of faults whose last change was in flight at a jump, and so carries the date before it.
    pub(super) fn restart_late_graces<'a>(
        &mut self,
        now: Timestamp,
        changes: impl Iterator<Item = &'a Change>,
        actions: &mut Vec<Action>,
    ) {
        // By a clock that has slipped back, the restart itself would be late again.
        if now < self.began {
            return;
        }
        let mut faulty = Vec::new();
        for change in changes {
            if let Change::Alloc { alloc, .. } = change
                && alloc.modify_time < self.began
                && is_in_grace(&self.snapshot, alloc.modify_time, alloc)
            {
                faulty.push(alloc.id);
            }
        }
        self.restart_graces(now, &faulty, actions);
    }

    /// Nobody chooses an instance to stop until the state shows these.
    fn restart_graces(&mut self, now: Timestamp, allocs: &[AllocId], actions: &mut Vec<Action>) {
        for batch in allocs.chunks(BATCH) {
            self.disruptions_open += 1;
            self.propose_graces(now, batch.to_vec(), actions);
        }
    }

    pub(super) fn propose_graces(&mut self, now: Timestamp, allocs: Vec<AllocId>, actions: &mut Vec<Action>) {
        // One that was collected meanwhile would have the whole command refused.
        let known = allocs.iter().filter(|id| self.snapshot.alloc(**id).is_some());
        let transitions = known.map(|id| (*id, AllocTransition::default())).collect();
        let command = Command::SetAllocTransitions { transitions, evals: Vec::new() };
        self.propose(now, Purpose::Graces(allocs), command, actions);
    }
}
