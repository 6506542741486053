//! The right of way between a plan and the jobs that are ahead of it in the queue.
//!
//! Workers plan side by side, so the first plan to arrive need not be the one whose turn it is. A plan waits until every job
//! ahead that could use its room has been tried on the state that the plan was made on.
//!
//! Limits: [`MAX_NODES`] nodes of a plan are compared.

use std::collections::BTreeSet;

use model::{Name, NodeId, Plan, Precedence, Timestamp};
use scheduler::DispatchLimit;
use state::State;

use super::demand::{Demand, Outlook};
use super::lines::LaneId;
use super::machine::{Queue, Workers};
use crate::delivery::Progress;
use crate::turn::Turn;

const MAX_NODES: usize = 4_096;

/// The decision on a plan that takes room.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Judgement {
    /// It may be verified.
    Go,
    /// A job ahead has to be tried first.
    Wait,
    /// It is out of date, or its worker is needed for a job ahead: its evaluation comes again.
    SendBack,
}

/// The resources that a plan would take.
struct Stake {
    nodes: BTreeSet<NodeId>,
    classes: BTreeSet<u64>,
    limits: Vec<Name>,
    /// The index of the state that it was made on.
    index: u64,
    /// Whether others have taken room since, so that the plan may get newer room than it saw.
    is_stale: bool,
    is_from_queue: bool,
}

impl Stake {
    fn of(state: &State, plan: &Plan, is_stale: bool, is_from_queue: bool) -> Self {
        let placements = plan.placements.iter().flat_map(|run| &run.placements);
        let nodes = placements.flat_map(|placement| {
            std::iter::once(placement.node).chain(placement.runners_up.iter().copied())
        });
        let nodes: BTreeSet<NodeId> = nodes.take(MAX_NODES).collect();
        let classes =
            nodes.iter().filter_map(|node| state.columns().node(*node)).map(|node| node.class).collect();

        let quota = state.quota_of(&plan.job.namespace).map(|quota| Name::from(quota.spec.name.as_str()));
        let dispatches = DispatchLimit::awaited_by(state, &plan.job).map(|limit| limit.name());
        let limits = quota.into_iter().chain(dispatches).collect();
        Self { nodes, classes, limits, index: plan.snapshot_index, is_stale, is_from_queue }
    }

    /// Judges the plan against one demand that is ahead of it.
    fn against(&self, outlook: &mut Outlook<'_>, demand: &Demand, precedence: Precedence) -> Judgement {
        let wants_limit = demand.has_open_limit(outlook.openings) && self.limits.contains(&demand.eval.quota);
        let wants_room = wants_limit
            || demand.could_use(outlook, precedence, |vacancy| self.nodes.contains(&vacancy.node));
        let shares_class =
            || self.classes.iter().any(|class| demand.eval.class_eligibility.get(class) == Some(&true));
        let wants_hold = demand.wants_hold(outlook, precedence) && shares_class();
        if !wants_room && !wants_hold {
            return Judgement::Go;
        }

        let has_looked = (!wants_room || demand.tried >= self.index)
            && (!wants_hold || demand.head_try.index >= self.index);
        match (has_looked, self.is_stale) {
            (true, false) => Judgement::Go,
            (false, false) => Judgement::Wait,
            // A new evaluation could wait for as long as the queue moves.
            (false, true) if self.is_from_queue => Judgement::Wait,
            (_, true) => Judgement::SendBack,
        }
    }
}

impl Queue {
    /// Decides whether a plan may take its room now.
    pub fn judge(&mut self, state: &State, now: Timestamp, workers: &impl Workers, plan: &Plan) -> Judgement {
        if self.is_empty() {
            return Judgement::Go;
        }
        // What has opened in a newer state, and for whom, is not known yet.
        if plan.snapshot_index > state.index {
            return Judgement::Wait;
        }
        let is_at_rest = self.lines.are_settled() && self.awake.keys().all(|id| *id == plan.eval);
        let Some(job) = state.job(&plan.job).filter(|_| !is_at_rest) else { return Judgement::Go };

        let own = self.awake.get(&plan.eval).map(|awake| awake.turn);
        let turn = own.unwrap_or_else(|| {
            let precedence = state.precedence(job, plan.priority);
            let lane = LaneId {
                priority: precedence.priority,
                namespace: Some(Name::clone(&plan.job.namespace)),
                family: None,
            };
            Turn::in_queue(precedence, self.share_of(state, now, &lane), plan.eval)
        });
        let stake = Stake::of(state, plan, plan.snapshot_index <= self.last_start, own.is_some());

        let mut judgement = self.against_awake(state, now, workers, plan, turn, &stake);
        if judgement == Judgement::Go {
            judgement = self.against_waiting(state, now, workers, plan, turn, &stake);
        }

        let mut ahead = self.awake.values().filter(|awake| awake.turn < turn);
        if judgement == Judgement::Wait && ahead.any(|awake| awake.progress(workers) == Progress::Ready) {
            return Judgement::SendBack;
        }
        judgement
    }

    fn against_awake(
        &mut self,
        state: &State,
        now: Timestamp,
        workers: &impl Workers,
        plan: &Plan,
        turn: Turn,
        stake: &Stake,
    ) -> Judgement {
        let mut outlook = Outlook { state, now, openings: &mut self.openings, holders: &self.holders };
        let others = self.awake.values().filter(|awake| awake.entry.eval.job != plan.job);
        let judgements = others.map(|awake| match awake.progress(workers) {
            Progress::Placed | Progress::Stalled => Judgement::Go,
            // Its hold is on the way into the state, where verification reads it.
            Progress::StillBlocked if awake.is_head && awake.turn.priority() >= turn.priority() => {
                Judgement::Wait
            }
            Progress::Ready | Progress::Planning | Progress::StillBlocked if awake.turn > turn => {
                Judgement::Go
            }
            Progress::Ready | Progress::Planning | Progress::StillBlocked => {
                // One that its limit has let through gets one chance at the nodes, too.
                let is_admitted = awake.since <= stake.index && awake.demand.has_open_limit(outlook.openings);
                let judgement = stake.against(&mut outlook, &awake.demand, awake.entry.place.0);
                if is_admitted { judgement.max(Judgement::Wait) } else { judgement }
            }
        });
        judgements.max().unwrap_or(Judgement::Go)
    }

    fn against_waiting(
        &mut self,
        state: &State,
        now: Timestamp,
        workers: &impl Workers,
        plan: &Plan,
        turn: Turn,
        stake: &Stake,
    ) -> Judgement {
        let shares: Vec<u64> =
            self.lines.unsettled().map(|(lane, _)| self.share_of(state, now, lane)).collect();
        let mut outlook = Outlook { state, now, openings: &mut self.openings, holders: &self.holders };

        let ahead = self.lines.unsettled().zip(shares).flat_map(|((_, lines), share)| {
            lines.take_while(move |((precedence, id), _)| Turn::in_queue(*precedence, share, *id) < turn)
        });
        // The job may have joined the queue with either age.
        let own = state.job(&plan.job).map(|job| {
            let (submitted, tie) = Precedence::of(job, 0).age;
            [(submitted, tie), (job.create_index, tie)]
        });
        let is_own = |precedence: &Precedence| own.is_some_and(|own| own.contains(&precedence.age));
        ahead
            .filter(|((precedence, _), demand)| !is_own(precedence) && workers.serve(demand.kind))
            .map(|((precedence, _), demand)| stake.against(&mut outlook, demand, precedence))
            .find(|judgement| *judgement != Judgement::Go)
            .unwrap_or(Judgement::Go)
    }

    /// Takes note that a plan which was verified on `state` takes room.
    pub const fn note_start(&mut self, state: &State) {
        self.last_start = state.index;
    }
}
