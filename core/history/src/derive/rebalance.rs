//! Records of the beginning and the end of a rebalance.

use state::Command;
use state::tables::{MovePhase, RebalanceStatus};

use super::Records;
use crate::{Action, Subject, SubjectKind};

impl Records<'_> {
    pub(super) fn of_rebalance(&mut self) {
        let Some(rebalance) =
            self.state.rebalance().filter(|_| matches!(self.command(), Command::Rebalance(_)))
        else {
            return;
        };
        let mut done = format!("{} of {} moves", rebalance.count(MovePhase::Done), rebalance.moves.len());
        if !rebalance.moving.is_empty() {
            done += &format!(", {} more had begun", rebalance.moving.len());
        }
        let (action, message) = match rebalance.status {
            RebalanceStatus::Running if rebalance.create_index < self.applied.index => return,
            RebalanceStatus::Running => {
                (Action::RebalanceChanged, format!("began with {} moves", rebalance.moves.len()))
            }
            RebalanceStatus::Successful => (Action::RebalanceChanged, format!("succeeded after {done}")),
            RebalanceStatus::Cancelled => (Action::RebalanceChanged, format!("cancelled after {done}")),
            RebalanceStatus::Failed => {
                (Action::RebalanceFailed, format!("failed after {done}: {}", rebalance.description))
            }
        };
        self.add_requested(Subject::new(SubjectKind::Rebalance, rebalance.goal.as_str()), action, message);
    }
}
