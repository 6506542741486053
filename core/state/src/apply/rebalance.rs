//! Rebalances. The leader decides on each step (`control::rebalance`), and the state only records it.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{AllocTransition, Eval, Name};
use serde::{Deserialize, Serialize};

use super::{ApplyError, Change, Table};
use crate::tables::{MovePhase, PlannedMove, Rebalance, RebalanceGoal, RebalanceStatus};
use crate::txn::Txn;

/// A write about the cluster's rebalance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum RebalanceCommand {
    /// Begins one, unless another is in progress.
    Begin {
        /// Its purpose.
        goal: RebalanceGoal,
        /// Its moves, in order.
        moves: Vec<PlannedMove>,
    },
    /// Moves it on, unless it has changed since the step was chosen.
    Step(RebalanceStep),
    /// Begins no further move.
    Cancel,
}

/// The leader's decision on a rebalance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RebalanceStep {
    /// The [`Rebalance::modify_index`] that the leader saw.
    pub seen: u64,
    /// The moves that enter another phase, by position. An allocation that begins to move is told to leave.
    pub phases: Vec<(usize, MovePhase)>,
    /// Evaluations of the jobs of those.
    pub evals: Vec<Eval>,
    /// Its status from now on.
    pub status: RebalanceStatus,
    /// Its description from now on.
    pub description: Name,
}

impl Txn<'_> {
    pub(super) fn change_rebalance(&mut self, command: &RebalanceCommand) -> Result<(), ApplyError> {
        let running = self.state.running_rebalance().cloned();
        let mut rebalance = match (command, running) {
            (RebalanceCommand::Begin { .. }, Some(_)) => return Err(ApplyError::RebalanceInProgress),
            (RebalanceCommand::Begin { goal, moves }, None) => Rebalance {
                goal: goal.clone(),
                status: RebalanceStatus::Running,
                description: Name::default(),
                moves: moves.as_slice().into(),
                phases: vec![MovePhase::Pending; moves.len()],
                moving: BTreeMap::new(),
                create_time: self.now(),
                create_index: self.index(),
                modify_index: self.index(),
            },
            (RebalanceCommand::Step(step), Some(running)) if running.modify_index == step.seen => {
                self.take_rebalance_step(running, step)
            }
            (RebalanceCommand::Cancel, Some(running)) => {
                Rebalance { status: RebalanceStatus::Cancelled, description: Name::default(), ..running }
            }
            (RebalanceCommand::Step(_) | RebalanceCommand::Cancel, _) => {
                return Err(ApplyError::NoRebalanceInProgress);
            }
        };

        rebalance.modify_index = self.index();
        self.state.rebalance = Some(Arc::new(rebalance));
        self.state.indexes.set(Table::Allocs, self.state.index);
        self.changes.push(Change::Rebalance);
        Ok(())
    }

    fn take_rebalance_step(&mut self, mut rebalance: Rebalance, step: &RebalanceStep) -> Rebalance {
        let departure = AllocTransition { migrate: Some(true), ..AllocTransition::default() };
        for &(position, phase) in &step.phases {
            let Some((planned, known)) =
                rebalance.moves.get(position).zip(rebalance.phases.get_mut(position))
            else {
                continue;
            };
            *known = phase;
            if phase == MovePhase::Moving {
                rebalance.moving.insert(planned.alloc, (position, self.index()));
                self.add_transition(planned.alloc, &departure);
            } else {
                rebalance.moving.remove(&planned.alloc);
            }
        }
        self.store_evals(&step.evals);
        Rebalance { status: step.status, description: Name::clone(&step.description), ..rebalance }
    }
}
