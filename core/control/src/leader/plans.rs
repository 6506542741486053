//! Plans of workers: queueing, verifying, answering.
//!
//! A plan that takes room gives way to the jobs that are ahead of it in the queue. If it takes the last room, it also waits
//! for the new evaluations that were handed out before its own.

use std::collections::BTreeMap;

use model::{AllocId, ClientStatus, EvalId, EvalStatus, Outcome, Plan, Timestamp};
use scheduler::FURTHER_HOLDS;
use state::availability::Condition;
use state::{Entry, Snapshot, State};

use super::Leader;
use super::proposals::Purpose;
use super::successors::Successors;
use super::workers::{AtWork, ServedKinds};
use crate::dependencies::DependencyWatcher;
use crate::disruptions::{rechecked, updates_instances};
use crate::eval_broker::{EvalBroker, Progress};
use crate::plan_apply::{Gate, PlanAnswer};
use crate::plan_queue::{CallId, PlanError, QueuedPlan};
use crate::plan_verify::{Verified, interrupted_work};
use crate::queue::{Judgement, Queue};
use crate::server::{Action, Proposal, ProposalOutcome};
use crate::token::Token;
use crate::turn::Turn;

/// The order of the queue and the broker.
struct OrderGate<'a> {
    now: Timestamp,
    /// The state on which plans are verified.
    snapshot: &'a Snapshot,
    broker: &'a mut EvalBroker,
    served: &'a ServedKinds,
    queue: &'a mut Queue,
    successors: &'a Successors,
    dependencies: &'a DependencyWatcher,
    /// Whether a drain or a rolling restart is taking instances that `snapshot` shows as available.
    is_disrupting: bool,
    completing: &'a BTreeMap<AllocId, usize>,
    /// The reports that will be committed before any plan that passes now.
    reports_in_flight: &'a [(AllocId, ClientStatus)],
}

impl OrderGate<'_> {
    /// Whether a report in flight may tell that an instance which the plan replaces works again. Only its first report since
    /// the plan counts, which bounds the wait.
    fn may_miss_recovery(&self, plan: &Plan) -> bool {
        rechecked(self.snapshot, plan).any(|alloc| {
            alloc.modify_index <= plan.snapshot_index
                && self.reports_in_flight.contains(&(alloc.id, ClientStatus::Running))
                && !Condition::of(self.snapshot, self.now, alloc).is_serving()
        })
    }
}

impl Gate for OrderGate<'_> {
    fn admit(&mut self, queued: &QueuedPlan) -> Judgement {
        let Outcome { plan, eval, .. } = &*queued.outcome;
        if updates_instances(plan) && (self.is_disrupting || self.may_miss_recovery(plan)) {
            return Judgement::Wait;
        }
        // Verification has to see these reports, or finished work would run again.
        if !self.completing.is_empty()
            && interrupted_work(self.snapshot, plan).any(|alloc| self.completing.contains_key(&alloc.id))
        {
            return Judgement::Wait;
        }
        if plan.placements.is_empty() || self.broker.is_paused() {
            return Judgement::Go;
        }

        let is_new = !queued.turn.is_from_queue() && !eval.kind.is_system();
        if is_new && self.broker.is_planning_before(queued.turn) && takes_last_room(plan) {
            return Judgement::Wait;
        }

        let workers = AtWork { now: self.now, broker: self.broker, served: self.served };
        let mut judgement = self.queue.judge(self.snapshot, self.now, &workers, plan);
        if !eval.kind.is_system() && (queued.turn.is_from_queue() || takes_last_room(plan)) {
            judgement =
                judgement.max(self.successors.judge(self.snapshot, self.broker, self.dependencies, plan));
        }
        match judgement {
            Judgement::SendBack if !self.broker.postpone(plan.eval) => Judgement::Go,
            judgement @ (Judgement::Go | Judgement::Wait | Judgement::SendBack) => judgement,
        }
    }

    fn verified(&mut self, eval: EvalId, verified: &Verified) {
        if verified.result.committed > 0 {
            self.queue.note_start(self.snapshot);
        }
        if !verified.partial {
            let waits = verified.commit.evals.iter().any(|eval| eval.status == EvalStatus::Blocked);
            self.broker.set_progress(eval, if waits { Progress::StillBlocked } else { Progress::Placed });
        }
    }
}

/// Whether so few nodes could take the plan's first allocation that it has not got all its runners-up.
fn takes_last_room(plan: &Plan) -> bool {
    let first = plan.placements.iter().flat_map(|run| &run.placements).next();
    first.is_some_and(|placement| placement.runners_up.len() < scheduler::RUNNERS_UP)
}

/// Leaves out of an outcome the new holds that need [`FURTHER_HOLDS`]. One that the job has goes on, since all servers knew of it when it
/// began: a restart of one of them must not give away what it has gathered.
fn remove_further_holds(state: &State, now: Timestamp, outcome: &mut Outcome) {
    let job = &outcome.eval.job;
    let has_data_hold = state.data_hold(job).is_some();
    if !state.open_evals_of_job(job).any(|eval| eval.quota_hold.is_some()) {
        outcome.eval.quota_hold = None;
        outcome.created.iter_mut().for_each(|eval| eval.quota_hold = None);
    }
    if !state.config.queue().holds && !has_data_hold {
        // Without its hold a poll adds nothing to one that is pending.
        let is_polled = state
            .open_evals_of_job(&outcome.eval.job)
            .any(|eval| eval.is_poll() && eval.id != outcome.eval.id && eval.wait_until > now);
        outcome.created.retain_mut(|eval| !(eval.hold.take().is_some() && eval.is_poll() && is_polled));
    }
}

impl Leader {
    pub(super) fn submit(
        &mut self,
        now: Timestamp,
        call: CallId,
        token: Token,
        mut outcome: Box<Outcome>,
        actions: &mut Vec<Action>,
    ) {
        if self.usable_level() < FURTHER_HOLDS {
            remove_further_holds(&self.snapshot, now, &mut outcome);
        }

        let eval = outcome.eval.id;
        let queued = match self.broker.check(eval, token) {
            Ok(()) => {
                let turn = self.broker.turn(eval).unwrap_or_else(|| Turn::of(&outcome.eval));
                self.applier.submit(QueuedPlan { call, token, outcome, turn })
            }
            Err(error) => Err(PlanError::Token(error)),
        };
        match queued {
            Ok(()) => {
                self.broker.hold(now, eval, true);
                self.broker.set_progress(eval, Progress::Planning);
            }
            Err(error) => actions.push(Action::AnswerPlan { call, result: Err(error) }),
        }
    }

    /// Verifies what is queued and proposes it.
    pub(super) fn advance_plans(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        let mut gate = OrderGate {
            now,
            snapshot: &self.snapshot,
            broker: &mut self.broker,
            served: &self.served,
            queue: &mut self.queue,
            successors: &self.successors,
            dependencies: &self.dependencies,
            is_disrupting: self.disruptions_open > 0,
            completing: &self.completing,
            reports_in_flight: self.updates_open.as_deref().unwrap_or_default(),
        };
        let next_proposal = || self.proposals.open(Purpose::Plans);
        let (commands, answers) = self.applier.advance(&self.snapshot, now, next_proposal, &mut gate);
        actions.extend(
            commands
                .into_iter()
                .map(|(id, command)| Action::Propose(vec![Proposal { id, entry: Entry::new(now, command) }])),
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
