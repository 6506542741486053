//! Checks one plan against the state it will be committed on: what no longer holds is dropped or repaired.
//!
//! Whether something fits is decided by [`scheduler::verify`], by the very rule that the plan was made with; a
//! plan made on the state that it is checked against is never trimmed. Here is what surrounds that: updates of
//! allocations whose node changed, canaries that were dropped, and which evaluations are stored.

use std::collections::{BTreeMap, BTreeSet};

use model::{
    Alloc, AllocId, ClientStatus, Eval, EvalId, EvalTrigger, InPlaceUpdate, NodeStatus, Outcome, PassMetrics,
    Placement, PlacementRun, Plan, PlanResult, StopReason, Timestamp,
};
use state::State;
use state::apply::PlanCommit;

use crate::disruptions::is_overtaken;
use crate::request::eval_of;

/// The part of a plan that passed verification.
#[derive(Debug, Clone, PartialEq)]
pub struct Verified {
    /// The changes to commit; empty when nothing is left.
    pub commit: PlanCommit,
    /// The record of drops and repairs; the commit fills in indexes and time.
    pub result: PlanResult,
    /// Whether anything was dropped.
    pub partial: bool,
}

/// Verifies a plan against `state` and the plans that are being committed on top of it.
#[must_use]
pub fn verify(state: &State, now: Timestamp, in_flight: &[Plan], outcome: Outcome) -> Verified {
    let Outcome { mut plan, eval, created } = outcome;
    plan.annotations = None;
    let overtaken = is_overtaken(state, now, &plan) || repeats_finished_work(state, &plan);
    if overtaken {
        plan = empty(&plan);
    }
    let wanted = plan.updates.len();
    plan.updates.retain(|update| may_update(state, update));
    let updates_dropped = plan.updates.len() < wanted;
    let checked = scheduler::verify(state, plan, in_flight);
    let partial = overtaken || updates_dropped || !checked.is_complete();
    let mut plan =
        if updates_dropped && checked.plan.all_at_once { empty(&checked.plan) } else { checked.plan };
    if partial {
        prune_canaries(&mut plan);
    }
    strip(&mut plan);
    let mut evals = preempted_jobs(state, now, &plan);
    // What the committed part refers to must exist; a trimmed plan's evaluation is not done yet.
    if partial {
        evals.extend(created.into_iter().filter(|eval| !eval.wait_until.is_never()));
    } else {
        evals.push(eval);
        evals.extend(created);
    }
    let committed = plan.placements.iter().map(|run| run.placements.len()).sum::<usize>();
    let result = PlanResult {
        rejected: checked.rejected,
        repaired: checked.repaired,
        committed: u32::try_from(committed).unwrap_or(u32::MAX),
        ..PlanResult::default()
    };
    Verified { commit: PlanCommit { plan, evals }, result, partial }
}

/// Whether a plan interrupts batch work whose success was reported after the plan's snapshot.
fn repeats_finished_work(state: &State, plan: &Plan) -> bool {
    interrupted_work(state, plan)
        .any(|alloc| alloc.client == ClientStatus::Complete && alloc.modify_index > plan.snapshot_index)
}

/// Returns the batch work that a plan gives up, moves or evicts.
pub(crate) fn interrupted_work<'a>(state: &'a State, plan: &'a Plan) -> impl Iterator<Item = &'a Alloc> {
    let given_up =
        plan.stops.iter().filter(|stop| stop.client.is_some() || stop.reason == StopReason::Migrating);
    let is_wanted = |id: &AllocId| state.alloc(*id).is_some_and(|victim| !victim.desired.is_terminal());
    let evicted = plan.preemptions.iter().map(|preemption| preemption.id).filter(is_wanted);
    given_up
        .map(|stop| stop.id)
        .chain(evicted)
        .filter_map(|id| state.alloc(id))
        .map(AsRef::as_ref)
        .filter(|alloc| alloc.job.kind().is_batch())
}

/// Whether an update in place is possible on the node as it is now. What exists may be changed on a node that
/// takes nothing new, but of one that is away only what its absence means can be recorded.
fn may_update(state: &State, update: &InPlaceUpdate) -> bool {
    let Some(alloc) = state.alloc(update.id) else { return false };
    // A finished member follows its gang to a new version, and needs no node for that.
    if alloc.client == ClientStatus::Complete && alloc.gang().is_some() {
        return true;
    }
    let Some(node) = state.node(alloc.node) else { return false };
    match node.status {
        NodeStatus::Ready | NodeStatus::Init => true,
        NodeStatus::Disconnected if node.awaited => true,
        NodeStatus::Disconnected | NodeStatus::Down => {
            let client = update.client.unwrap_or(alloc.client);
            let absent = matches!(client, ClientStatus::Unknown | ClientStatus::Lost);
            absent || update.job_version.is_none()
        }
    }
}

/// Takes canaries out of the plan's deployment that are not among its placements any more.
fn prune_canaries(plan: &mut Plan) {
    let placed: BTreeSet<AllocId> =
        plan.placements.iter().flat_map(|run| &run.placements).map(|placement| placement.id).collect();
    for group in plan.deployment.iter_mut().flat_map(|deployment| deployment.groups.values_mut()) {
        group.placed_canaries.retain(|canary| placed.contains(canary));
    }
}

/// One evaluation for each job that loses allocations to this plan.
fn preempted_jobs(state: &State, now: Timestamp, plan: &Plan) -> Vec<Eval> {
    let mut jobs = BTreeMap::new();
    for alloc in plan.preemptions.iter().filter_map(|preemption| state.alloc(preemption.id)) {
        let key = alloc.job_key();
        if let Some(job) = state.job(&key).filter(|job| !job.stopped()) {
            jobs.insert(key, job);
        }
    }
    let id = |number: u128| EvalId::derive(&[plan.eval.0, u128::from(plan.snapshot_index), number]);
    (1..)
        .zip(jobs.values())
        .map(|(number, job)| eval_of(now, id(number), job, EvalTrigger::Preemption))
        .collect()
}

/// The plan's head: it changes nothing.
pub(crate) fn empty(plan: &Plan) -> Plan {
    Plan {
        eval: plan.eval,
        priority: plan.priority,
        job: plan.job.clone(),
        all_at_once: plan.all_at_once,
        snapshot_index: plan.snapshot_index,
        stops: Vec::new(),
        preemptions: Vec::new(),
        placements: Vec::new(),
        updates: Vec::new(),
        deployment: None,
        deployment_updates: Vec::new(),
        annotations: None,
    }
}

/// What later plans are verified against while this one is being committed: its stops, and its placements without scores.
pub(crate) fn without_scores(plan: &Plan) -> Plan {
    let placement = |one: &Placement| Placement {
        assigned: one.assigned.clone(),
        rare: None,
        scores: Vec::new(),
        runners_up: Vec::new(),
        ..*one
    };
    let run = |run: &PlacementRun| PlacementRun {
        group: run.group.clone(),
        pass: PassMetrics::default(),
        placements: run.placements.iter().map(placement).collect(),
        ..*run
    };
    Plan { stops: plan.stops.clone(), placements: plan.placements.iter().map(run).collect(), ..empty(plan) }
}

/// Leaves out what nobody reads after the commit.
fn strip(plan: &mut Plan) {
    plan.placements.retain(|run| !run.placements.is_empty());
    for placement in plan.placements.iter_mut().flat_map(|run| &mut run.placements) {
        placement.runners_up = Vec::new();
    }
}
