//! The mover: carries the moves of a rebalance out, within the count of what is down that drains and deployments keep.
//!
//! ```text
//!  pending ── its group allows it, its destination has room ──▶ moving ── the replacement is healthy there ──▶ done
//!     └── its allocation was taken by something else ──▶ skipped   └── it is not, or is elsewhere ──▶ failed, and the rest stays
//! ```
//!
//! Limits: [`MAX_MOVING`] moves at a time, and a whole gang. A new leader begins each wait anew.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, AllocId, ClientStatus, EvalTrigger, JobKey, Name, Nanos, NodeId, Timestamp};
use state::apply::{RebalanceCommand, RebalanceStep};
use state::availability::{Condition, HealthBlock};
use state::tables::{MovePhase, PlannedMove, Rebalance, RebalanceStatus};
use state::{Command, State};

use super::draft::Draft;
use super::gain::GroupKey;
use super::movable::is_taken;
use crate::disruptions::Disruptions;
use crate::drainer::{max_parallel, without_names};
use crate::request::eval_of;
use crate::token::EvalIds;

/// More would finish sooner, but be under way already when the first replacement fails.
const MAX_MOVING: usize = 8;
/// The time without progress that is allowed beyond a group's `healthy_deadline`, for the old tasks to stop.
const STOP_ALLOWANCE: Nanos = Nanos::from_mins(5);

/// The reason for which a rebalance stops. Whoever may drain nodes reads it, so it names no job.
#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error("allocation {}, which replaces {}, {condition}", .new.short(), .old.short())]
    Unhealthy { old: AllocId, new: AllocId, condition: Condition },
    #[error("the replacement of allocation {} was placed on {node}, since its destination could not take it", .old.short())]
    Elsewhere { old: AllocId, node: Name },
    #[error("the destination of allocation {}, node {}, can no longer take it", .old.short(), .node.short())]
    NoRoom { old: AllocId, node: NodeId },
    #[error("waited {waited} for {cause}")]
    Stalled { waited: Nanos, cause: String },
}

/// The machine.
#[derive(Debug, Default)]
pub(crate) struct Mover {
    /// The start of the rebalance that it knows, the moves that were pending or moving at its last progress, and the time of that.
    progress: Option<((u64, usize, usize), Timestamp)>,
}

/// One look at a rebalance.
struct Look<'a, 'd> {
    state: &'a State,
    now: Timestamp,
    rebalance: &'a Rebalance,
    disruptions: &'d mut Disruptions<'a>,
    phases: Vec<MovePhase>,
    /// The first move that waits, and its cause if that is out of the ordinary.
    waiting: Option<(&'a PlannedMove, Option<String>)>,
    /// The groups that allow no further move now.
    held_up: BTreeSet<GroupKey<'a>>,
    /// The destinations of replacements that are not placed yet. The state shows more room there than is left.
    being_filled: BTreeSet<NodeId>,
}

impl Mover {
    /// Returns the next step of the rebalance in progress; none while it waits for what it already names.
    pub(crate) fn look(&mut self, disruptions: &mut Disruptions<'_>, ids: &mut EvalIds) -> Option<Command> {
        let (state, now) = (disruptions.state, disruptions.now);
        let rebalance = state.running_rebalance()?;
        let stage = (rebalance.create_index, rebalance.count(MovePhase::Pending), rebalance.moving.len());
        self.progress.take_if(|(known, _)| *known != stage);
        let since = self.progress.get_or_insert((stage, now)).1;

        let mut look = Look {
            state,
            now,
            rebalance,
            disruptions,
            phases: rebalance.phases.clone(),
            waiting: None,
            held_up: BTreeSet::new(),
            being_filled: BTreeSet::new(),
        };
        let outcome = look
            .finish_moves()
            .and_then(|()| look.begin_moves())
            .and_then(|()| look.check_patience(now.since(since)));
        look.into_step(outcome, ids).map(|step| Command::Rebalance(Box::new(RebalanceCommand::Step(step))))
    }
}

impl<'a> Look<'a, '_> {
    fn finish_moves(&mut self) -> Result<(), Failure> {
        for &(position, began) in self.rebalance.moving.values() {
            let planned = &self.rebalance.moves[position];
            let replacement = replacement(self.state, planned, began);
            let phase = self.judge(planned, replacement);
            self.phases[position] = *phase.as_ref().unwrap_or(&MovePhase::Failed);
            if phase? == MovePhase::Moving {
                self.waiting.get_or_insert((planned, None));
                self.being_filled.extend(replacement.is_none().then_some(planned.to));
            }
        }
        Ok(())
    }

    /// Returns the phase of a move that has begun.
    fn judge(&self, planned: &PlannedMove, replacement: Option<&Arc<Alloc>>) -> Result<MovePhase, Failure> {
        let Self { state, now, .. } = *self;
        let is_wanted = |old: &&Arc<Alloc>| {
            state
                .job(&planned.job)
                .is_some_and(|job| !job.stop && job.job_modify_index == old.job.job_modify_index)
        };
        let Some(old) = state.alloc(planned.alloc) else { return Ok(MovePhase::Skipped) };
        let Some(new) = replacement else {
            let has_finished =
                old.job.kind().is_batch() && old.client_terminal() && !old.desired.is_terminal();
            return Ok(if is_wanted(&old) && !has_finished { MovePhase::Moving } else { MovePhase::Skipped });
        };

        let has_finished =
            new.job.kind().is_batch() && new.client == ClientStatus::Complete && !new.desired.is_terminal();
        let condition = if has_finished {
            Condition::Available
        } else {
            Condition::under(HealthBlock::Migrate, state, now, new)
        };
        let phase = match condition {
            Condition::Leaving if state.node(planned.to).is_some_and(|node| !node.eligible) => {
                Err(Failure::NoRoom { old: old.id, node: planned.to })
            }
            Condition::Leaving if new.client != ClientStatus::Lost => Ok(MovePhase::Skipped),
            _ if new.node != planned.to => {
                Err(Failure::Elsewhere { old: old.id, node: Name::clone(&new.node_name) })
            }
            Condition::Available if old.client_terminal() => Ok(MovePhase::Done),
            // A task that has crashed may still be restarted in time.
            Condition::Crashed
                if !new.client_terminal() && new.health.is_none_or(|health| health.healthy.is_none()) =>
            {
                Ok(MovePhase::Moving)
            }
            Condition::Available | Condition::Starting | Condition::Unproven | Condition::Restarting => {
                Ok(MovePhase::Moving)
            }
            Condition::Crashed
            | Condition::FailingChecks
            | Condition::Unhealthy
            | Condition::Unreachable
            | Condition::Leaving => Err(Failure::Unhealthy { old: old.id, new: new.id, condition }),
        };
        // After a change of the job, a failure may be that of its new version.
        if is_wanted(&old) { phase } else { phase.or(Ok(MovePhase::Skipped)) }
    }

    fn begin_moves(&mut self) -> Result<(), Failure> {
        let moves = &self.rebalance.moves;
        let mut moving = self.phases.iter().filter(|phase| **phase == MovePhase::Moving).count();
        // The nodes that earlier moves have yet to leave. A later one may count on that room.
        let mut being_left: BTreeSet<NodeId> = BTreeSet::new();
        let mut position = 0;
        while position < moves.len() && moving < MAX_MOVING {
            let together = position..position + self.gang_size_at(position);
            position = together.end;

            let batch = &moves[together.clone()];
            if self.phases[together.start] == MovePhase::Pending
                && !batch.iter().any(|planned| {
                    being_left.contains(&planned.to) || self.being_filled.contains(&planned.to)
                })
            {
                let phase = self.try_to_begin(batch, moving > 0);
                self.phases[together.clone()].fill(*phase.as_ref().unwrap_or(&MovePhase::Failed));
                moving += if phase? == MovePhase::Moving { batch.len() } else { 0 };
            }
            let open = batch
                .iter()
                .zip(&self.phases[together])
                .filter(|(_, phase)| matches!(phase, MovePhase::Pending | MovePhase::Moving));
            being_left.extend(
                open.filter(|(planned, _)| planned.from != planned.to).map(|(planned, _)| planned.from),
            );
        }
        Ok(())
    }

    /// Returns the number of moves from a position on that are of one gang; 1 for any other allocation.
    fn gang_size_at(&self, position: usize) -> usize {
        let moves = &self.rebalance.moves[position..];
        let may_be_gang = self.phases[position] == MovePhase::Pending
            && moves.get(1).is_some_and(|next| next.job == moves[0].job);
        let gang = may_be_gang.then(|| self.state.alloc(moves[0].alloc)?.gang()).flatten();
        gang.map_or(1, |gang| {
            moves.iter().take_while(|next| next.job == moves[0].job && gang.contains(&next.group)).count()
        })
    }

    /// Returns the phase that a move, or those of a gang, can enter now.
    fn try_to_begin(
        &mut self,
        batch: &'a [PlannedMove],
        are_others_moving: bool,
    ) -> Result<MovePhase, Failure> {
        let Self { state, now, .. } = *self;
        let allocs =
            batch.iter().map(|planned| state.alloc(planned.alloc).filter(|alloc| !is_taken(state, alloc)));
        let Some(allocs) = allocs.collect::<Option<Vec<_>>>() else { return Ok(MovePhase::Skipped) };

        for (planned, alloc) in batch.iter().zip(&allocs) {
            let limit = if alloc.job.kind().is_batch() { MAX_MOVING } else { max_parallel(state, alloc) };
            let group = self.disruptions.group_of(HealthBlock::Migrate, alloc);
            if group.condition(alloc.id) != Condition::Available || !group.allows(alloc.id, limit) {
                // Finding the cause walks the whole group, so it is done once.
                let is_first = self.held_up.insert((&planned.job, &planned.group));
                let wait = is_first.then(|| group.wait()).flatten().filter(|wait| !wait.is_routine(now));
                let cause = wait.map(|wait| without_names(alloc, wait));
                if self.waiting.as_ref().is_none_or(|(_, known)| known.is_none() && cause.is_some()) {
                    self.waiting = Some((planned, cause));
                }
                return Ok(MovePhase::Pending);
            }
        }

        if !have_room(state, now, batch, &allocs) {
            return if are_others_moving {
                Ok(MovePhase::Pending)
            } else {
                Err(Failure::NoRoom { old: allocs[0].id, node: batch[0].to })
            };
        }

        self.being_filled.extend(batch.iter().map(|planned| planned.to));
        allocs.iter().for_each(|alloc| self.disruptions.group_of(HealthBlock::Migrate, alloc).stop(alloc.id));
        Ok(MovePhase::Moving)
    }

    fn check_patience(&self, waited: Nanos) -> Result<(), Failure> {
        let Some((planned, cause)) = self.waiting.as_ref().filter(|_| self.phases == self.rebalance.phases)
        else {
            return Ok(());
        };
        let rules = self.state.alloc(planned.alloc).and_then(|alloc| alloc.task_group()?.migrate.as_ref());
        let to_start = rules.map_or(Nanos::ZERO, |rules| rules.healthy_deadline);
        let limit = Nanos(to_start.0.saturating_add(STOP_ALLOWANCE.0));
        if waited < limit {
            return Ok(());
        }
        let cause =
            cause.clone().unwrap_or_else(|| format!("the move of allocation {}", planned.alloc.short()));
        Err(Failure::Stalled { waited: limit, cause })
    }

    fn into_step(self, outcome: Result<(), Failure>, ids: &mut EvalIds) -> Option<RebalanceStep> {
        let Self { state, now, rebalance, phases, waiting, .. } = self;
        let is_open = phases.iter().any(|phase| matches!(phase, MovePhase::Pending | MovePhase::Moving));
        let (status, description) = match outcome {
            Err(failure) => (RebalanceStatus::Failed, failure.to_string()),
            Ok(()) if is_open => {
                let cause = waiting.and_then(|(_, cause)| cause);
                (
                    RebalanceStatus::Running,
                    cause.map(|cause| format!("waiting for {cause}")).unwrap_or_default(),
                )
            }
            Ok(()) => (RebalanceStatus::Successful, String::new()),
        };

        let changed =
            phases.into_iter().enumerate().filter(|(position, phase)| rebalance.phases[*position] != *phase);
        let phases: Vec<_> = changed.collect();
        if phases.is_empty() && status == rebalance.status && *description == *rebalance.description {
            return None;
        }
        let begun = phases.iter().filter(|(_, phase)| *phase == MovePhase::Moving);
        let jobs: BTreeSet<&JobKey> = begun.map(|(position, _)| &rebalance.moves[*position].job).collect();
        let evals = jobs
            .into_iter()
            .filter_map(|key| state.job(key))
            .map(|job| eval_of(now, ids.next_id(), job, EvalTrigger::AllocStop));
        Some(RebalanceStep {
            seen: rebalance.modify_index,
            evals: evals.collect(),
            phases,
            status,
            description: description.into(),
        })
    }
}

/// Returns the first allocation that was placed for the instance of a move since it began at an index.
fn replacement<'s>(state: &'s State, planned: &PlannedMove, began: u64) -> Option<&'s Arc<Alloc>> {
    let of_instance = state.allocs_of_job(&planned.job).filter(|alloc| {
        alloc.create_index > began && alloc.index == planned.index && alloc.group == planned.group
    });
    of_instance.min_by_key(|alloc| alloc.create_index)
}

/// Whether the destinations can take the allocations of some moves. Members of a gang may take each other's places.
fn have_room(state: &State, now: Timestamp, moves: &[PlannedMove], allocs: &[&Arc<Alloc>]) -> bool {
    if !moves.iter().all(|planned| state.node(planned.to).is_some_and(|node| node.is_ready())) {
        return false;
    }

    let mut draft = Draft::new(state, now, BTreeSet::new(), usize::MAX);
    let mut left: Vec<_> =
        moves.iter().zip(allocs).filter(|(planned, _)| planned.from != planned.to).collect();
    while !left.is_empty() {
        let before = left.len();
        left.retain(|(planned, alloc)| !draft.relocate(alloc, |to| (to.node == planned.to).then_some(0.0)));
        if left.len() == before {
            return false;
        }
    }
    true
}
