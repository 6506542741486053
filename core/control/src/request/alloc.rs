//! Requests about allocations: stop one, store what clients report.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::link::MAX_UPDATES;
use model::{
    Alloc, AllocId, AllocTransition, AllocUpdate, ClientStatus, DesiredStatus, EvalId, EvalTrigger, Job,
    JobKind, Name, Nanos, NodeId, StopReason, TaskState, TaskStates, Timestamp,
};
use state::{Command, State};

use super::RequestError;
use super::job::eval_of;
use crate::older_reports;
use crate::token::EvalIds;

/// The time that a report may take. A date that is further off comes from a wrong clock, or from a client that was away.
const REPORT_DELAY: Nanos = Nanos::from_secs(2);

/// An allocation to stop and to place anew.
#[derive(Debug, Clone, Copy)]
pub struct StopAlloc {
    /// The allocation.
    pub id: AllocId,
    /// Stops its tasks without waiting for the shutdown delay.
    pub no_shutdown_delay: bool,
    /// Counts it as a reschedule.
    pub reschedule: bool,
    /// Id for the evaluation.
    pub eval: EvalId,
}

/// The command that stops an allocation, so that its job places another.
///
/// # Errors
/// The allocation is not there.
pub fn stop_alloc(state: &State, now: Timestamp, request: StopAlloc) -> Result<Command, RequestError> {
    let alloc = state.alloc(request.id).ok_or(RequestError::AllocNotFound(request.id))?;
    let transition = AllocTransition {
        migrate: Some(true),
        reschedule: request.reschedule.then_some(true),
        no_shutdown_delay: request.no_shutdown_delay.then_some(true),
        ..AllocTransition::default()
    };
    let eval = eval_of(now, request.eval, current(state, alloc), EvalTrigger::AllocStop);
    Ok(Command::SetAllocTransitions { transitions: vec![(request.id, transition)], evals: vec![eval] })
}

/// The command that stores what the client of `node` reports, with the evaluations that follow: at most one per
/// job. Reports about allocations of other nodes, or that are gone, are dropped.
///
/// # Errors
/// The message carries more reports than are allowed.
pub fn update_allocs(
    state: &State,
    now: Timestamp,
    ids: &mut EvalIds,
    node: NodeId,
    updates: Vec<AllocUpdate>,
) -> Result<Command, RequestError> {
    if updates.len() > MAX_UPDATES {
        return Err(RequestError::TooManyUpdates { got: updates.len(), limit: MAX_UPDATES });
    }
    let updates = updates.into_iter().map(|update| (node, update)).collect();
    Ok(merge_updates(state, now, ids, updates))
}

/// The command that stores reports of several clients, each with its node.
pub(crate) fn merge_updates(
    state: &State,
    now: Timestamp,
    ids: &mut EvalIds,
    updates: Vec<(NodeId, AllocUpdate)>,
) -> Command {
    let mut triggers = BTreeMap::new();
    let mut kept = Vec::with_capacity(updates.len());
    let mut reported = BTreeSet::new();
    for (node, mut update) in updates {
        let Some(alloc) = state.alloc(update.id).filter(|alloc| alloc.node == node) else { continue };
        if would_undo_outcome(alloc, &update) {
            continue;
        }
        // A client repeats its verdict in every report; one that an operator gave since then stands.
        update.healthy = update.healthy.filter(|(_, time)| !is_judged_after(alloc, *time, now));
        // A restarted agent judges anew, but older servers would take that for a repair of the failed deployment.
        update.healthy = update.healthy.filter(|_| !state.would_forget_failure(alloc));
        update.healthy = update.healthy.filter(|_| !has_passed_for_good(state, alloc));
        older_reports::settle(state, alloc, &mut update);
        if update.status == ClientStatus::Failed {
            date_failure(alloc, now, &mut update);
        }
        // What follows another report of the same allocation may take that one back.
        if reported.insert(alloc.id) && is_known(state, alloc, &update) {
            reported.remove(&alloc.id);
            continue;
        }
        if let Some(trigger) = trigger(state, alloc, &update) {
            let job = Arc::clone(current(state, alloc));
            triggers.entry(alloc.job_key()).or_insert((job, trigger));
        }
        kept.push(update);
    }
    let evals =
        triggers.into_values().map(|(job, trigger)| eval_of(now, ids.next_id(), &job, trigger)).collect();
    Command::UpdateAllocs { updates: kept, evals }
}

/// Whether a report contradicts how an allocation has ended. After a restore, a client may take one for new or for still running.
fn would_undo_outcome(alloc: &Alloc, update: &AllocUpdate) -> bool {
    let is_contradicted = |(name, known): (&Name, &TaskState)| {
        let reported = update.tasks.get(name).filter(|task| !task.started_at.is_never());
        reported
            .map_or(!known.started_at.is_never(), |task| known.has_finished_by_itself() && !task.successful())
    };
    match alloc.client {
        ClientStatus::Failed if update.status == ClientStatus::Complete => true,
        ClientStatus::Failed | ClientStatus::Complete => alloc.tasks.iter().any(is_contradicted),
        ClientStatus::Pending | ClientStatus::Running | ClientStatus::Lost | ClientStatus::Unknown => false,
    }
}

/// Whether the health of an allocation was decided later than `time`. A client whose clock is ahead gains nothing by that.
fn is_judged_after(alloc: &Alloc, time: Timestamp, now: Timestamp) -> bool {
    let is_future = |date: Timestamp| date.since(now) > REPORT_DELAY;
    let judged = alloc.health.filter(|health| health.healthy.is_some()).map(|health| health.time);
    judged.is_some_and(|judged| judged > time || (is_future(time) && !is_future(judged)))
}

/// Whether an allocation was healthy in a deployment that is over. A client that has lost that verdict, as after a restore or an upgrade,
/// judges anew, and takes a stop for a failure.
fn has_passed_for_good(state: &State, alloc: &Alloc) -> bool {
    alloc.verdict() == Some(true)
        && state.deployment(alloc.deployment).is_some_and(|deployment| !deployment.status.is_active())
}

/// Dates the end of a failed allocation by the servers' clock, on which its reschedule delay is measured. A lost one has no delay.
fn date_failure(alloc: &Alloc, now: Timestamp, update: &mut AllocUpdate) {
    if alloc.reason == StopReason::Lost {
        return;
    }
    let end = |tasks: &TaskStates| {
        tasks.values().map(|task| task.finished_at).max().filter(|date| !date.is_never())
    };
    let Some(reported) = end(&update.tasks) else { return };
    let known = end(&alloc.tasks).filter(|_| alloc.client == ClientStatus::Failed).unwrap_or(now);
    if reported.distance(known) <= REPORT_DELAY {
        return;
    }

    for task in
        Arc::make_mut(&mut update.tasks).values_mut().filter(|task| task.finished_at >= reported.min(known))
    {
        task.finished_at = known;
    }
}

/// Whether a report changes nothing: a client that comes back tells everything once more.
fn is_known(state: &State, alloc: &Alloc, update: &AllocUpdate) -> bool {
    let network = || alloc.rare.as_ref().and_then(|rare| rare.network.as_ref());
    let health = || alloc.health.and_then(|health| health.healthy);
    let services = state.services_of_alloc(alloc.id);
    alloc.client == update.status
        && alloc.client_description == update.description
        && alloc.tasks == update.tasks
        && (update.network.is_none() || network() == update.network.as_ref())
        && update.healthy.is_none_or(|(healthy, _)| health() == Some(healthy))
        && alloc.restart().zip(update.restart).is_none_or(|(turn, told)| turn == told)
        && services.len() == update.services.len()
        && services.iter().zip(&update.services).all(|(known, told)| known.instance == *told)
}

/// Returns the trigger for evaluating the job again after a report, if there is one.
fn trigger(state: &State, alloc: &Alloc, update: &AllocUpdate) -> Option<EvalTrigger> {
    if alloc.client == ClientStatus::Unknown && update.status != ClientStatus::Unknown {
        return Some(EvalTrigger::Reconnect);
    }
    if update.status.is_terminal() && holds_back_replacement(state, alloc) {
        return Some(EvalTrigger::AllocStop);
    }
    if !update.status.is_terminal() || alloc.client_terminal() {
        return None;
    }
    let Some(job) = state.job(&alloc.job_key()) else {
        return (alloc.desired == DesiredStatus::Run).then_some(EvalTrigger::JobDeregister);
    };
    if !job.stopped() && may_have_beaten_eviction(alloc, update) {
        return Some(EvalTrigger::AllocStop);
    }
    // A replacement that was stopped when this one came back does not take its place any more.
    let has_heir = state.alloc(alloc.next).is_some_and(|heir| !heir.is_terminal());
    let awaited = state.eval(alloc.followup_eval).is_some_and(|eval| !eval.status.is_terminal());
    let replaced = has_heir || awaited;
    if alloc.desired != DesiredStatus::Run || replaced || job.stopped() {
        return None;
    }
    match update.status {
        ClientStatus::Failed => {
            (may_move(alloc) || alloc.gang().is_some()).then_some(EvalTrigger::AllocFailure)
        }
        ClientStatus::Complete => match job.kind() {
            // These have no end of their own: the state that wants them was restored after the task was stopped. The
            // system scheduler refuses evaluations for failures.
            JobKind::Service => Some(EvalTrigger::AllocFailure),
            JobKind::System => Some(EvalTrigger::AllocStop),
            JobKind::Batch | JobKind::Sysbatch => None,
        },
        ClientStatus::Pending | ClientStatus::Running | ClientStatus::Lost | ClientStatus::Unknown => None,
    }
}

/// Whether evicted batch work may have finished after all, which makes a replacement that waits for room needless.
fn may_have_beaten_eviction(alloc: &Alloc, update: &AllocUpdate) -> bool {
    let has_finished = |task: &model::Task| {
        task.lifecycle.is_none()
            && update.tasks.get(task.name.as_str()).is_some_and(model::TaskState::has_finished_by_itself)
    };
    (alloc.desired, update.status) == (DesiredStatus::Evict, ClientStatus::Complete)
        && alloc.job.kind() == JobKind::Batch
        && alloc.next.is_none()
        && alloc.task_group().into_iter().flat_map(|group| &group.tasks).any(has_finished)
}

/// Whether an allocation's instance may be waiting for it to end: it was lost, or told to stop without a replacement.
fn holds_back_replacement(state: &State, alloc: &Alloc) -> bool {
    let is_stopping = alloc.desired.is_terminal() && alloc.next.is_none() && state.may_be_cut_off(alloc);
    // Even after the wait, a replacement that has not been placed waits for this report.
    let is_unreported = alloc.client == ClientStatus::Lost && state.heeds_late_report(alloc);
    (is_stopping || is_unreported || state.own_stop_wait(alloc).is_some_and(|wait| wait.is_pending()))
        && state.job(&alloc.job_key()).is_some_and(|job| !job.stopped())
}

/// Whether its group's policy lets a failed allocation move at all. System jobs have no such policy.
pub(crate) fn may_move(alloc: &Alloc) -> bool {
    let policy = alloc.task_group().and_then(|group| group.reschedule.as_ref());
    policy.is_some_and(|policy| policy.unlimited || policy.attempts > 0)
}

fn current<'a>(state: &'a State, alloc: &'a Alloc) -> &'a Arc<Job> {
    state.job(&alloc.job_key()).unwrap_or(&alloc.job)
}
