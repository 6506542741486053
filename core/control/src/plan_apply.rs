//! The plan applier: verifies queued plans, commits them in groups, and answers each when its group is committed.
//!
//! ```text
//!  queued ──▶ verified on (state + plans in flight) ──▶ in flight ──▶ the state has it
//!                 │ nothing is left                          └──▶ committed ──▶ answered
//!                 └──▶ answered when the last group in flight is committed ┘
//! ```
//!
//! A group is one entry of the log. While one is being committed the next is verified on the state and all
//! plans in flight, and names the last of them: the state refuses it when another one was committed before it. So a
//! group may be lost, come late or come in another order without giving the same room away twice. It is the state that
//! tells which groups it has; that their commit is reported may come before or after.
//!
//! Plans are looked at in the order of their evaluations, and only when no job that is ahead wants the same room
//! ([`Gate`]). Holds are read from the state, so nothing is placed while a new one is in flight.
//!
//! Limits: [`MAX_IN_FLIGHT`] groups before new plans have to wait, [`PIECES_IN_FLIGHT`] pieces of one large plan before
//! its further ones do; [`GROUP_PLANS`] plans and [`ENTRY_BYTES`] estimated bytes in a group.

use std::collections::{BTreeMap, VecDeque};

use model::{Eval, EvalId, Plan, PlanResult, Timestamp};
use state::apply::{PlanCommit, PlanGroup};
use state::{Command, Snapshot};

use crate::plan_queue::{CallId, PlanError, PlanQueue, QueuedPlan};
use crate::plan_split::{ENTRY_BYTES, size, split};
use crate::plan_verify::{Verified, verify, without_scores};
use crate::queue::Judgement;

/// Groups in flight before new plans have to wait.
pub const MAX_IN_FLIGHT: usize = 2;
/// Pieces of one large plan in flight: more would only fill memory and log.
pub const PIECES_IN_FLIGHT: usize = 32;
/// Plans in one group.
pub const GROUP_PLANS: usize = 256;

/// A plan's answer, or what the owner of a plan must be told.
#[derive(Debug, Clone, PartialEq)]
pub struct PlanAnswer {
    /// The call to answer.
    pub call: CallId,
    /// The evaluation of the plan.
    pub eval: EvalId,
    /// The answer.
    pub result: Result<PlanResult, PlanError>,
}

/// Knows whose turn it is.
pub trait Gate {
    /// Whether a plan may take room now.
    fn admit(&mut self, plan: &QueuedPlan) -> Judgement;

    /// Hears what was left of an evaluation's plan after verification.
    fn verified(&mut self, eval: EvalId, verified: &Verified);
}

/// First come, first served.
impl Gate for () {
    fn admit(&mut self, _: &QueuedPlan) -> Judgement {
        Judgement::Go
    }

    fn verified(&mut self, _: EvalId, _: &Verified) {}
}

#[derive(Debug)]
struct Waiting {
    call: CallId,
    eval: EvalId,
    result: PlanResult,
    partial: bool,
    /// Whether anything of the plan is in the group, or in one before it.
    contains: bool,
}

impl Waiting {
    fn answer(self, result: Result<PlanResult, PlanError>) -> PlanAnswer {
        PlanAnswer { call: self.call, eval: self.eval, result }
    }
}

/// A group that was proposed.
#[derive(Debug)]
struct Group {
    proposal: u64,
    /// The number of plans in flight that it holds.
    plans: usize,
}

/// Plans that were verified to be committed together, and who waits for that.
#[derive(Debug)]
struct NextGroup {
    commits: Vec<PlanCommit>,
    waiting: Vec<Waiting>,
}

/// The machine.
#[derive(Debug, Default)]
pub struct PlanApplier {
    queue: PlanQueue,
    /// Groups that the state does not have yet, in their order.
    in_flight: VecDeque<Group>,
    /// Groups that go behind those in flight, in their order: the pieces of one large plan.
    next: VecDeque<NextGroup>,
    /// The plans of all groups in flight and of the next ones, in their order and without scores.
    plans: Vec<Plan>,
    /// The number of those plans up to and with the last one that changes a hold.
    until_last_hold: usize,
    /// The waiting callers, by proposal.
    waiting: BTreeMap<u64, Vec<Waiting>>,
    /// Newest index at which a group was committed or refused.
    seen: u64,
    /// Plans wait for a state of this index: on an older one the next group would be refused like the last.
    resume_at: u64,
}

impl PlanApplier {
    /// Queues a plan.
    ///
    /// # Errors
    /// There is no room.
    pub fn submit(&mut self, plan: QueuedPlan) -> Result<(), PlanError> {
        self.queue.push(plan)
    }

    /// The state moved on: groups that it has are no longer in flight.
    pub fn applied(&mut self, snapshot: &Snapshot) {
        if let Some(last) = self.position(snapshot.last_plans) {
            let plans: usize = self.in_flight.drain(..=last).map(|group| group.plans).sum();
            self.plans.drain(..plans);
            self.until_last_hold = self.until_last_hold.saturating_sub(plans);
        }
    }

    /// A group was committed at `index`: returns the answers to its plans.
    pub fn committed(&mut self, proposal: u64, index: u64, time: Timestamp) -> Vec<PlanAnswer> {
        self.seen = self.seen.max(index);
        let answer = |waiting: Waiting| {
            let mut result = waiting.result.clone();
            result.index = if waiting.contains { index } else { 0 };
            result.refresh_index = if waiting.partial { index } else { 0 };
            result.time = time;
            waiting.answer(Ok(result))
        };
        self.waiters(proposal).map(answer).collect()
    }

    /// The state refused a group at `index`, since another one came before it: its plans are to be made anew.
    pub fn refused(&mut self, proposal: u64, index: u64) -> Vec<PlanAnswer> {
        self.seen = self.seen.max(index);
        self.resume_at = self.resume_at.max(index);
        let given_up = self.forget(proposal);
        let again = PlanResult { refresh_index: index, ..PlanResult::default() };
        let waiting = self.waiters(proposal).chain(given_up);
        waiting.map(|waiting| waiting.answer(Ok(again.clone()))).collect()
    }

    /// Whether a group is committed is not known, and may never be.
    pub fn lost(&mut self, proposal: u64) -> Vec<PlanAnswer> {
        let given_up = self.forget(proposal);
        let waiting = self.waiters(proposal).chain(given_up);
        waiting.map(|waiting| waiting.answer(Err(PlanError::NotCommitted))).collect()
    }

    /// Leadership is lost: every plan is answered, none is known to be committed.
    pub fn abandon(&mut self) -> Vec<PlanAnswer> {
        let next = std::mem::take(&mut self.next).into_iter().flat_map(|group| group.waiting);
        let proposed = std::mem::take(&mut self.waiting).into_values().flatten().chain(next);
        let mut answers: Vec<PlanAnswer> =
            proposed.map(|waiting| waiting.answer(Err(PlanError::NotCommitted))).collect();
        while let Some(plan) = self.queue.pop() {
            let eval = plan.outcome.eval.id;
            answers.push(PlanAnswer { call: plan.call, eval, result: Err(PlanError::NotLeader) });
        }
        self.in_flight.clear();
        self.plans.clear();
        self.until_last_hold = 0;
        answers
    }

    /// Verifies what is queued, as far as there is room in flight. Every command returned is proposed under the
    /// number that `next_proposal` gave it, in this order.
    pub fn advance(
        &mut self,
        snapshot: &Snapshot,
        now: Timestamp,
        mut next_proposal: impl FnMut() -> u64,
        gate: &mut impl Gate,
    ) -> (Vec<(u64, Command)>, Vec<PlanAnswer>) {
        let mut commands = Vec::new();
        let mut answers = Vec::new();
        let mut later = Vec::new();
        if snapshot.index < self.resume_at {
            return (commands, answers);
        }
        loop {
            while self.in_flight.len() < PIECES_IN_FLIGHT
                && let Some(NextGroup { commits, waiting }) = self.next.pop_front()
            {
                let id = next_proposal();
                let after = self.in_flight.back().map_or(snapshot.last_plans, |group| group.proposal);
                self.in_flight.push_back(Group { proposal: id, plans: commits.len() });
                self.waiting.insert(id, waiting);
                commands.push((id, Command::ApplyPlans(PlanGroup { id, after, commits })));
            }
            if self.in_flight.len() >= MAX_IN_FLIGHT || self.queue.is_empty() {
                break;
            }
            self.next = self.next_groups(snapshot, now, gate, &mut later, &mut answers);
        }
        later.into_iter().for_each(|plan| self.queue.put_back(plan));
        (commands, answers)
    }

    /// Takes the best plan that may take room now; puts those aside that may not.
    fn next_plan(
        &mut self,
        gate: &mut impl Gate,
        later: &mut Vec<QueuedPlan>,
        answers: &mut Vec<PlanAnswer>,
    ) -> Option<QueuedPlan> {
        while let Some(plan) = self.queue.pop() {
            let awaits_hold = self.until_last_hold > 0 && !plan.outcome.plan.placements.is_empty();
            match if awaits_hold { Judgement::Wait } else { gate.admit(&plan) } {
                Judgement::Go => return Some(plan),
                Judgement::Wait => later.push(plan),
                Judgement::SendBack => {
                    // For its worker it is done, although nothing was stored.
                    let (call, eval) = (plan.call, plan.outcome.eval.id);
                    answers.push(PlanAnswer { call, eval, result: Ok(PlanResult::default()) });
                }
            }
        }
        None
    }

    /// Plans that are verified, and that the state does not have yet.
    #[must_use]
    pub fn plans_in_flight(&self) -> &[Plan] {
        &self.plans
    }

    /// Plans that wait.
    #[must_use]
    pub fn queued(&self) -> usize {
        self.queue.len()
    }

    fn position(&self, proposal: u64) -> Option<usize> {
        self.in_flight.iter().position(|group| group.proposal == proposal)
    }

    fn waiters(&mut self, proposal: u64) -> impl Iterator<Item = Waiting> + use<> {
        self.waiting.remove(&proposal).unwrap_or_default().into_iter()
    }

    /// Takes a group out of flight, and those that were verified with it; returns who waits for those that are not
    /// proposed yet, and will not be.
    fn forget(&mut self, proposal: u64) -> impl Iterator<Item = Waiting> + use<> {
        let mut next = VecDeque::new();
        if let Some(first) = self.position(proposal) {
            next = std::mem::take(&mut self.next);
            let plans: usize = self.in_flight.drain(first..).map(|group| group.plans).sum();
            let further: usize = next.iter().map(|group| group.commits.len()).sum();
            self.plans.truncate(self.plans.len() - plans - further);
            self.until_last_hold = self.until_last_hold.min(self.plans.len());
        }
        next.into_iter().flat_map(|group| group.waiting)
    }

    /// Verifies plans until a group is full; returns several groups only for the pieces of one large plan.
    fn next_groups(
        &mut self,
        snapshot: &Snapshot,
        now: Timestamp,
        gate: &mut impl Gate,
        later: &mut Vec<QueuedPlan>,
        answers: &mut Vec<PlanAnswer>,
    ) -> VecDeque<NextGroup> {
        let mut commits = Vec::new();
        let mut waiting = Vec::new();
        let mut bytes = 0;
        let mut groups = VecDeque::new();
        while waiting.len() < GROUP_PLANS {
            let Some(plan) = self.next_plan(gate, later, answers) else { break };
            let (call, eval) = (plan.call, plan.outcome.eval.id);
            let verified = verify(snapshot, now, &self.plans, *plan.outcome);
            gate.verified(eval, &verified);
            let contains = !verified.commit.plan.is_empty() || !verified.commit.evals.is_empty();
            let wait = Waiting { call, eval, result: verified.result, partial: verified.partial, contains };
            if !contains {
                waiting.push(wait);
                continue;
            }
            let piece = size(&verified.commit);
            if bytes + piece > ENTRY_BYTES && !commits.is_empty() {
                groups.push_back(NextGroup {
                    commits: std::mem::take(&mut commits),
                    waiting: std::mem::take(&mut waiting),
                });
            }
            let full = bytes + piece > ENTRY_BYTES;
            // The log commits a large command whole or not at all, whereas a new leader would leave pieces half done.
            let is_gang = verified.commit.plan.all_at_once
                && snapshot.job(&verified.commit.plan.job).is_some_and(|job| job.has_gangs());
            let changes_hold = verified.commit.evals.iter().any(|eval| has_new_hold(snapshot, eval));
            let mut pieces = if is_gang { vec![verified.commit] } else { split(verified.commit) };
            self.plans.extend(pieces.iter().map(|piece| without_scores(&piece.plan)));
            if changes_hold {
                self.until_last_hold = self.plans.len();
            }
            let last = pieces.pop();
            groups.extend(
                pieces.into_iter().map(|piece| NextGroup { commits: vec![piece], waiting: Vec::new() }),
            );
            commits.extend(last);
            waiting.push(wait);
            bytes += piece;
            if full {
                break;
            }
        }
        if !commits.is_empty() {
            groups.push_back(NextGroup { commits, waiting });
        } else {
            self.answer_rejected(snapshot, waiting, answers);
        }
        groups
    }

    /// Nothing of these plans is left: they wait for what they collided with.
    fn answer_rejected(&mut self, snapshot: &Snapshot, waiting: Vec<Waiting>, answers: &mut Vec<PlanAnswer>) {
        if let Some(mut open) = self.waiting.last_entry() {
            open.get_mut().extend(waiting);
            return;
        }
        let refresh_index = self.seen.max(snapshot.index).max(1);
        answers.extend(waiting.into_iter().map(|waiting| {
            let result = PlanResult { refresh_index, time: snapshot.now, ..waiting.result.clone() };
            waiting.answer(Ok(result))
        }));
    }
}

/// Whether an evaluation holds room or quota otherwise than the state has it.
fn has_new_hold(snapshot: &Snapshot, eval: &Eval) -> bool {
    let is_stored = |stored: &Eval| stored.hold == eval.hold && stored.quota_hold == eval.quota_hold;
    (eval.hold.is_some() || eval.quota_hold.is_some())
        && !snapshot.eval(eval.id).is_some_and(|stored| is_stored(stored))
}
