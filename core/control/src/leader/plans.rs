//! Plans of workers: queueing, verifying, answering.
//!
//! A plan that takes room waits for the answer of better evaluations that were woken for that room, or its evaluation goes
//! back to the broker when those wait for a worker. Limits: a plan waits for [`PATIENCE`], whatever else happens.

use model::{EvalId, Nanos, Outcome, Plan, Timestamp};
use state::{Entry, Snapshot};

use super::Leader;
use super::proposals::Purpose;
use crate::blocked_evals::BlockedEvals;
use crate::claims::PATIENCE;
use crate::eval_broker::{Ahead, EvalBroker};
use crate::lines::NotWoken;
use crate::plan_apply::{Admission, Gate, PlanAnswer};
use crate::plan_queue::{CallId, PlanError, QueuedPlan};
use crate::server::{Action, Proposal, ProposalOutcome};
use crate::token::Token;
use crate::turn::Turn;

/// The time that a plan waits for the leader to see the state that it was made on.
const CATCH_UP: Nanos = Nanos::from_millis(100);

/// Nodes of a plan that are looked at for new room.
const MAX_NODES: usize = 4_096;

/// The order of turns, as the broker knows it.
struct PriorityGate<'a> {
    now: Timestamp,
    /// The state on which plans are verified.
    snapshot: &'a Snapshot,
    broker: &'a mut EvalBroker,
    blocked: &'a BlockedEvals,
}

impl PriorityGate<'_> {
    /// Whether a better evaluation has a claim to what became free up to an index.
    fn ahead(&self, plan: &QueuedPlan, index: u64) -> Ahead {
        match self.broker.ahead(self.now, plan.outcome.eval.id, index) {
            Ahead::Nobody => match self.blocked.ahead_of(self.now, &plan.turn, index) {
                Some(NotWoken { follows: true, until }) => Ahead::Outstanding(until),
                Some(NotWoken { follows: false, .. }) => Ahead::Ready,
                None => Ahead::Nobody,
            },
            ahead @ (Ahead::Outstanding(_) | Ahead::Ready) => ahead,
        }
    }

    /// The newest index at which something became free that a plan may take. What it was made on tells of older room;
    /// it is verified on a newer state, and may take what became free there since.
    fn newest_room(&self, plan: &Plan) -> u64 {
        let placements = plan.placements.iter().flat_map(|run| &run.placements);
        let nodes = placements.flat_map(|one| one.runners_up.iter().copied().chain([one.node]));
        let quota = self.snapshot.quota_of(&plan.job.namespace).map(|quota| quota.spec.name.as_str());
        let limit = scheduler::DispatchLimit::awaited_by(self.snapshot, &plan.job).map(|limit| limit.name());
        let newest = self.blocked.last_room_of(nodes.take(MAX_NODES), [quota, limit.as_deref()]);
        newest.max(plan.snapshot_index.min(self.blocked.last_room()))
    }
}

impl Gate for PriorityGate<'_> {
    fn admit(&mut self, plan: &QueuedPlan) -> Admission {
        let own = &plan.outcome.plan;
        let latest = plan.since + PATIENCE;
        if own.placements.is_empty() || self.now >= latest {
            return Admission::Now;
        }
        // For whom there is room in a newer state cannot be said yet.
        let known_at = plan.since + CATCH_UP;
        if own.snapshot_index > self.snapshot.index && self.now < known_at {
            return Admission::Later(known_at);
        }
        // Mostly nobody waits, and it does not matter what the plan takes.
        if self.ahead(plan, self.blocked.last_room()) == Ahead::Nobody {
            return Admission::Now;
        }
        match self.ahead(plan, self.newest_room(own)) {
            Ahead::Nobody => Admission::Now,
            Ahead::Outstanding(until) => Admission::Later(until.min(latest)),
            Ahead::Ready if self.broker.postpone(own.eval) => Admission::Again,
            Ahead::Ready => Admission::Now,
        }
    }

    fn decided(&mut self, eval: EvalId, waits_since: Option<u64>) {
        self.broker.decided(self.now, eval, waits_since);
    }
}

impl Leader {
    pub(super) fn submit(
        &mut self,
        now: Timestamp,
        call: CallId,
        token: Token,
        outcome: Box<Outcome>,
        actions: &mut Vec<Action>,
    ) {
        let eval = outcome.eval.id;
        let queued = match self.broker.check(eval, token) {
            Ok(()) => {
                let turn = self.broker.turn(eval).unwrap_or_else(|| Turn::of(&outcome.eval));
                self.applier.submit(QueuedPlan { call, token, outcome, turn, since: now })
            }
            Err(error) => Err(PlanError::Token(error)),
        };
        match queued {
            Ok(()) => self.broker.hold(now, eval, true),
            Err(error) => actions.push(Action::AnswerPlan { call, result: Err(error) }),
        }
    }

    /// Verifies what is queued and proposes it.
    pub(super) fn advance_plans(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        let Self { applier, proposals, snapshot, broker, blocked, .. } = self;
        let snapshot: &Snapshot = snapshot;
        let mut gate = PriorityGate { now, snapshot, broker, blocked };
        let next_proposal = || proposals.open(Purpose::Plans);
        let (commands, answers) = applier.advance(snapshot, now, next_proposal, &mut gate);
        actions.extend(
            commands
                .into_iter()
                .map(|(id, command)| Action::Propose(vec![Proposal { id, entry: Entry { now, command } }])),
        );
        self.answer_plans(now, answers, actions);
    }

    pub(super) fn plans_proposed(
        &mut self,
        now: Timestamp,
        id: u64,
        outcome: ProposalOutcome,
        actions: &mut Vec<Action>,
    ) {
        let answers = match outcome {
            ProposalOutcome::Done { index, time } => self.applier.committed(id, index, time),
            ProposalOutcome::Refused { index } => self.applier.refused(id, index),
            ProposalOutcome::Lost => self.applier.lost(id),
        };
        self.answer_plans(now, answers, actions);
    }

    fn answer_plans(&mut self, now: Timestamp, answers: Vec<PlanAnswer>, actions: &mut Vec<Action>) {
        for answer in answers {
            self.broker.hold(now, answer.eval, false);
            actions.push(Action::AnswerPlan { call: answer.call, result: answer.result });
        }
    }
}
