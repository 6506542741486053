//! Planning: the search for moves, and their rehearsal, from which their gain is read.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, Eval, EvalStatus, JobKey, NodeId, Timestamp, WaitReason};
use state::apply::RebalanceCommand;
use state::tables::{PlannedMove, Rebalance, RebalanceGoal};
use state::{Command, State};

use super::draft::Draft;
use super::movable::{Movable, Pin};
use super::{fit, pack, spread};
use crate::what_if::{Hypothesis, WhatIf, WhatIfError, what_if};

/// A question about rebalancing.
#[derive(Debug, Clone)]
pub struct RebalanceRequest {
    /// The purpose.
    pub goal: RebalanceGoal,
    /// The kinds of work that may move.
    pub movable: Movable,
    /// The most moves; `Rebalance::MAX_MOVES` if none or more.
    pub max_moves: Option<usize>,
}

/// The reason why there is no plan.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RebalanceError {
    /// The state is still changing by an earlier one.
    #[error("a rebalance is in progress")]
    InProgress,
    /// The job to make room for does not exist.
    #[error("job {0} not found")]
    JobNotFound(JobKey),
    /// The job lacks no allocation.
    #[error("job {0} is not waiting for capacity")]
    NotWaiting(JobKey),
    /// The job waits for something that no move provides.
    #[error("no move helps job {job}: {reason}")]
    OtherCause {
        /// The job.
        job: JobKey,
        /// Its reason for waiting.
        reason: String,
    },
    /// The search or the rehearsal went beyond its bounds.
    #[error(transparent)]
    Unfinished(#[from] WhatIfError),
}

/// The moves that serve a goal, and what they would lead to.
#[derive(Debug, Clone)]
pub struct RebalancePlan {
    /// The purpose.
    pub goal: RebalanceGoal,
    /// The moves, in order.
    pub moves: Vec<PlannedMove>,
    /// The number of allocations that may not move, by reason.
    pub pinned: BTreeMap<Pin, u64>,
    /// The states before and after them.
    pub rehearsal: WhatIf,
}

impl RebalancePlan {
    /// Returns the command that carries it out; none if there is nothing to do.
    #[must_use]
    pub fn command(&self) -> Option<Command> {
        (!self.moves.is_empty()).then(|| begin(&self.goal, &self.moves))
    }
}

fn begin(goal: &RebalanceGoal, moves: &[PlannedMove]) -> Command {
    Command::Rebalance(Box::new(RebalanceCommand::Begin { goal: goal.clone(), moves: moves.to_vec() }))
}

/// Finds the moves for a goal and rehearses them. `seed` is random, and `go_on` says whether there is time left.
///
/// # Errors
/// A rebalance is in progress, the job of the goal does not wait for room, or there is no time left.
pub fn plan_rebalance(
    state: &State,
    now: Timestamp,
    request: &RebalanceRequest,
    seed: u128,
    go_on: &dyn Fn() -> bool,
) -> Result<RebalancePlan, RebalanceError> {
    let (moves, pinned) = search(state, now, request, go_on)?;
    let hypothesis = Hypothesis::Rebalance(Box::new(begin(&request.goal, &moves)));
    let rehearsal = what_if(state, now, "", &hypothesis, seed, go_on)?;
    let plan = RebalancePlan { goal: request.goal.clone(), moves, pinned, rehearsal };

    match (&request.goal, plan.queued()) {
        (RebalanceGoal::Fit(job), Some([before, after])) if !plan.moves.is_empty() && after >= before => {
            let reason = plan.obstacle().unwrap_or("other jobs in the queue would take the room").to_owned();
            Err(RebalanceError::OtherCause { job: job.clone(), reason })
        }
        (RebalanceGoal::Fit(_) | RebalanceGoal::Pack | RebalanceGoal::Spread, _) => Ok(plan),
    }
}

/// Finds the moves for a goal, and counts the allocations that may not move.
///
/// # Errors
/// Those of [`plan_rebalance`].
pub fn search(
    state: &State,
    now: Timestamp,
    request: &RebalanceRequest,
    go_on: &dyn Fn() -> bool,
) -> Result<(Vec<PlannedMove>, BTreeMap<Pin, u64>), RebalanceError> {
    if state.running_rebalance().is_some() {
        return Err(RebalanceError::InProgress);
    }

    let (mut movable, mut pinned, mut of_gangs) = (BTreeSet::new(), BTreeMap::new(), BTreeMap::new());
    for alloc in state.allocs().filter(|alloc| !alloc.is_terminal()) {
        let judge = || request.movable.pin(state, now, alloc);
        let pin = match alloc.gang() {
            Some(gang) => *of_gangs.entry((alloc.job_key(), gang.name())).or_insert_with(judge),
            None => judge(),
        };
        match pin {
            Some(pin) => *pinned.entry(pin).or_default() += 1,
            None => _ = movable.insert(alloc.id),
        }
    }

    let max_moves = request.max_moves.unwrap_or(usize::MAX).min(Rebalance::MAX_MOVES);
    let mut draft = Draft::new(state, now, movable, max_moves);
    match &request.goal {
        RebalanceGoal::Pack => pack::search(&mut draft, request.max_moves.is_some(), go_on),
        RebalanceGoal::Spread => spread::search(&mut draft, go_on),
        RebalanceGoal::Fit(key) => {
            let job = state.job(key).ok_or_else(|| RebalanceError::JobNotFound(key.clone()))?;
            fit::search(&mut draft, job, awaiting_room(state, key)?, go_on);
        }
    }
    if !go_on() {
        return Err(WhatIfError::Unbounded("its time").into());
    }
    Ok((draft.into_moves(), pinned))
}

/// Returns the blocked evaluation of a job that waits for room on nodes.
fn awaiting_room<'a>(state: &'a State, key: &JobKey) -> Result<&'a Eval, RebalanceError> {
    let blocked = state
        .open_evals_of_job(key)
        .filter(|eval| eval.status == EvalStatus::Blocked && !eval.kind.is_system());
    let blocked = blocked
        .max_by_key(|eval| eval.modify_index)
        .ok_or_else(|| RebalanceError::NotWaiting(key.clone()))?;
    match blocked.failed_group().map_or(WaitReason::Conflict, |(_, metric)| metric.pass.wait_reason()) {
        WaitReason::Capacity(_) | WaitReason::Obstacle(_) => Ok(blocked),
        reason @ (WaitReason::Limit(..)
        | WaitReason::Constraint(_)
        | WaitReason::NoNodes
        | WaitReason::Conflict
        | WaitReason::Reschedule
        | WaitReason::Dependency) => {
            Err(RebalanceError::OtherCause { job: key.clone(), reason: reason.to_string() })
        }
    }
}

/// Returns the allocations that keep a node from being free. System jobs do not.
pub(super) fn work_on(state: &State, node: NodeId) -> impl Iterator<Item = &Arc<Alloc>> {
    state.allocs_on_node(node).filter(|alloc| !alloc.is_terminal() && !alloc.job.kind().is_system())
}

/// Returns the nodes that take allocations and run more than system jobs.
#[must_use]
pub fn occupied_nodes(state: &State) -> BTreeSet<NodeId> {
    let ready = state.nodes().filter(|node| node.is_ready()).map(|node| node.id);
    ready.filter(|node| work_on(state, *node).next().is_some()).collect()
}
