//! Allocations that a client stops by itself once it has lost its servers (`stop_on_client_after`).
//!
//! Until then, their instances get no other allocation. The lost allocation's follow-up evaluation ends that wait.
//! A client may be cut off before the servers notice, so an instance also waits for one that has only been told to stop.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{
    Alloc, AllocId, AllocStop, ClientStatus, DesiredStatus, EvalId, InPlaceUpdate, Job, StopReason,
    TaskState, Timestamp,
};
use state::State;
use state::availability::is_cut_off;
use state::storage::states_before_stop;

use super::disconnect::heirs;
use super::followup::Followups;
use super::outcome::{GroupOutcome, PendingPlacement};
use super::scope::Scope;
use super::taint::{Taint, taint};
use crate::endings::has_proof_of_success;

/// Postpones whatever would start a second copy of an instance. That stays in the counts of `job plan`, since it is still to come.
pub(crate) fn await_own_stops(scope: &Scope<'_>, outcomes: &mut [GroupOutcome]) {
    if outcomes.iter().any(GroupOutcome::places) {
        await_silent_clients(scope, outcomes);
        await_reports(scope, outcomes);
    }
}

/// Postpones the placements and updates of instances that may still run on a silent client, or on one that has just returned. One that
/// has started elsewhere since has nothing to gain from that.
fn await_silent_clients(scope: &Scope<'_>, outcomes: &mut [GroupOutcome]) {
    let state = scope.snapshot;
    let is_in_wait = |alloc: &Alloc| {
        let is_due = alloc.client == ClientStatus::Lost && alloc.followup_eval == scope.eval.id;
        !is_due && state.awaits_own_stop(alloc)
    };
    let is_awaited = |alloc: &&Arc<Alloc>| {
        (is_in_wait(alloc) || state.expects_report(scope.now, alloc))
            && !heirs(state, alloc).any(|heir| has_done_work(heir))
    };
    let awaited: Vec<&Arc<Alloc>> = state.allocs_of_job(&scope.eval.job).filter(is_awaited).collect();
    if awaited.is_empty() {
        return;
    }

    for outcome in outcomes.iter_mut().filter(|outcome| outcome.places()) {
        let own = in_the_way(scope, outcome, &awaited);
        if own.is_empty() {
            continue;
        }
        let postponed = postpone_placements(scope, outcome, &own)
            + postpone_updates(outcome, &own)
            + postpone_gang(outcome);
        // Neither a return within the grace nor the end of the time to report causes an evaluation.
        let needs_poll = |alloc: &Alloc| taint(state, alloc) == Taint::Awaited || !is_in_wait(alloc);
        if let Some(alloc) = own.iter().find(|alloc| postponed > 0 && needs_poll(alloc)) {
            look_again(outcome, alloc);
        }
    }
}

/// Postpones the placements that name no predecessor while their instances are still stopping, as after a stop of the job. The others
/// wait on their clients.
fn await_reports(scope: &Scope<'_>, outcomes: &mut [GroupOutcome]) {
    let state = scope.snapshot;
    let told_now: BTreeSet<AllocId> =
        outcomes.iter().flat_map(|outcome| &outcome.stops).map(|stop| stop.alloc.id).collect();
    let is_stopping = |alloc: &&Arc<Alloc>| {
        (alloc.desired.is_terminal() || told_now.contains(&alloc.id))
            && state.may_be_cut_off(alloc)
            && !state.awaits_own_stop(alloc)
    };
    let stopping: Vec<&Arc<Alloc>> = state.allocs_of_job(&scope.eval.job).filter(is_stopping).collect();

    for outcome in outcomes.iter_mut().filter(|outcome| outcome.places()) {
        let own = in_the_way(scope, outcome, &stopping);
        let Some(first) = own.first() else { continue };
        let numbers: BTreeSet<u32> = own.iter().map(|alloc| alloc.index).collect();
        let all_wait = are_renumbered(&own, scope.job, &outcome.group);
        let waits = |place: &mut PendingPlacement| {
            place.previous.is_none() && !place.canary && (all_wait || numbers.contains(&place.index))
        };
        if outcome.place.extract_if(.., waits).count() > 0 || outcome.gang.take().is_some() {
            look_again(outcome, first);
        }
    }
}

fn look_again(outcome: &mut GroupOutcome, alloc: &Alloc) {
    outcome.wait = Some(format!("client {}, which may still run {}", alloc.node_name, alloc.name()));
}

/// Returns those of some allocations that belong to an outcome's group, or to the gang that it starts.
fn in_the_way<'a>(
    scope: &Scope<'_>,
    outcome: &GroupOutcome,
    allocs: &[&'a Arc<Alloc>],
) -> Vec<&'a Arc<Alloc>> {
    let gang = outcome.gang.as_ref().and_then(|start| start.job().gang_of(&outcome.group));
    let is_concerned = |alloc: &&Arc<Alloc>| match &gang {
        Some(gang) => gang.groups.iter().any(|group| is_continued_by(alloc, scope.job, &group.name)),
        None => is_continued_by(alloc, scope.job, &outcome.group),
    };
    allocs.iter().copied().filter(is_concerned).collect()
}

/// Whether a group of a job may run an allocation's instance: its own, or one that has begun as its own has ended, as in a renaming.
pub(super) fn is_continued_by(alloc: &Alloc, job: &Job, group: &str) -> bool {
    *alloc.group == *group || (is_empty(job, &alloc.group) && is_empty(&alloc.job, group))
}

/// Whether the instances of some allocations may have any numbers in such a group, since groups were split or merged.
fn are_renumbered(allocs: &[&Arc<Alloc>], job: &Job, group: &str) -> bool {
    let only_in = |one: &Job, other: &Job| {
        one.task_groups.iter().filter(|group| group.count > 0 && is_empty(other, &group.name)).count()
    };
    let mut of_others = allocs.iter().filter(|alloc| *alloc.group != *group);
    of_others.any(|alloc| only_in(&alloc.job, job) > 1 || only_in(job, &alloc.job) > 1)
}

fn is_empty(job: &Job, group: &str) -> bool {
    job.group(group).is_none_or(|group| group.count == 0)
}

fn has_done_work(alloc: &Alloc) -> bool {
    states_before_stop(alloc).any(|task| !task.started_at.is_never())
}

fn postpone_placements(scope: &Scope<'_>, outcome: &mut GroupOutcome, awaited: &[&Arc<Alloc>]) -> usize {
    let ids: BTreeSet<AllocId> = awaited.iter().map(|alloc| alloc.id).collect();
    let numbers: BTreeSet<(u32, bool)> =
        awaited.iter().map(|alloc| (alloc.index, alloc.is_canary())).collect();
    let count = scope.job.group(&outcome.group).map_or(0, |group| group.count);
    // One that stood in for a lower number is replaced under that number.
    let stands_in =
        |alloc: &Alloc| !alloc.is_canary() && i64::from(alloc.index) >= count && !is_cut_off(alloc, count);
    let mut stand_ins = awaited.iter().filter(|alloc| alloc.is_terminal() && stands_in(alloc));
    let is_own_group = awaited.iter().any(|alloc| alloc.group == outcome.group);
    let all_wait = are_renumbered(awaited, scope.job, &outcome.group);

    let waits = |place: &mut PendingPlacement| {
        let has_number = numbers.contains(&(place.index, place.canary));
        match &place.previous {
            Some(previous) => ids.contains(&previous.id) || (has_number && is_own_group),
            None => all_wait || has_number || (!place.canary && stand_ins.next().is_some()),
        }
    };
    outcome.place.extract_if(.., waits).count()
}

fn postpone_updates(outcome: &mut GroupOutcome, awaited: &[&Arc<Alloc>]) -> usize {
    let ids: BTreeSet<AllocId> = awaited.iter().map(|alloc| alloc.id).collect();
    outcome.destructive.extract_if(.., |(_, alloc)| ids.contains(&alloc.id)).count()
}

fn postpone_gang(outcome: &mut GroupOutcome) -> usize {
    outcome.gang.take().map_or(0, |start| start.members.len())
}

/// Takes back the stop of batch work that was lost or evicted, but had finished before anything replaced it, so that this result
/// counts. For lost work, so does the end of its time.
pub(crate) fn accept_late_results(state: &State, job: &Job, allocs: &mut [Arc<Alloc>]) -> Vec<AllocStop> {
    // A replacement after the wait does not name its predecessor, and that of a stand-in has a lower number.
    let is_replaced = |alloc: &Alloc| {
        let is_stand_in = job.group(&alloc.group).is_none_or(|group| i64::from(alloc.index) >= group.count);
        let mut others = state.allocs_of_job(&alloc.job_key()).filter(|other| other.group == alloc.group);
        is_stand_in
            || others.any(|other| other.index == alloc.index && other.create_index > alloc.create_index)
    };
    let has_finished = |alloc: &Alloc| {
        let has_result = || match alloc.desired {
            DesiredStatus::Stop => {
                state.heeds_late_report(alloc)
                    && (has_proof_of_success(alloc) || alloc.tasks.values().any(TaskState::has_expired))
            }
            DesiredStatus::Evict => {
                alloc.gang().is_none() && has_proof_of_success(alloc) && !alloc.expired_before_eviction()
            }
            DesiredStatus::Run => false,
        };
        alloc.client == ClientStatus::Complete
            && has_result()
            && alloc.job.job_modify_index == job.job_modify_index
            && !alloc.transition().should_reschedule()
            && alloc.next.is_none()
            && !is_replaced(alloc)
    };
    let accept = |alloc: &mut Arc<Alloc>| {
        Arc::make_mut(alloc).desired = DesiredStatus::Run;
        AllocStop {
            id: alloc.id,
            desired: DesiredStatus::Run,
            reason: StopReason::None,
            client: None,
            state: None,
            followup: EvalId::NONE,
            reschedule_failed: false,
        }
    };
    allocs.iter_mut().filter(|alloc| has_finished(alloc)).map(accept).collect()
}

/// Returns the last time at which an instance had to wait for a client to stop this allocation.
pub(super) fn last_wait_for_own_stop(state: &State, now: Timestamp, alloc: &Alloc) -> Option<Timestamp> {
    if state.awaits_own_stop(alloc) {
        return Some(now);
    }
    let Some(wait) = state.own_stop_wait(alloc) else { return return_before_stop(state, alloc) };
    let end = if wait.is_pending() { now } else { wait.followup.modify_time };
    let end = state.end_of_time_to_report(alloc).map_or(end, |extended| extended.clamp(end, now.max(end)));
    let is_reported = matches!(alloc.client, ClientStatus::Complete | ClientStatus::Failed);
    Some(if is_reported { end.min(alloc.modify_time) } else { end })
}

/// Returns the time of the last return of a client that was to stop an allocation, or that of its report if this came first.
fn return_before_stop(state: &State, alloc: &Alloc) -> Option<Timestamp> {
    if !alloc.desired.is_terminal() {
        return None;
    }
    state.time_to_own_stop(alloc)?;
    let returned = state.node(alloc.node)?.status_updated_at;
    Some(if alloc.client_terminal() { returned.min(alloc.modify_time) } else { returned })
}

/// Whether an instance of a batch group waits for a client's own stop. A higher number must not stand in for it, since that is other work.
pub(super) fn awaits_batch_work(scope: &Scope<'_>, group: &str) -> bool {
    let state = scope.snapshot;
    scope.batch
        && state.allocs_of_job(&scope.eval.job).any(|alloc| {
            *alloc.group == *group && (state.awaits_own_stop(alloc) || state.expects_report(scope.now, alloc))
        })
}

/// Gives each allocation that a plan marks as lost an evaluation for the time at which its client has stopped it.
pub(crate) fn follow_own_stops(scope: &Scope<'_>, stops: &mut [AllocStop], followups: &mut Followups<'_>) {
    let state = scope.snapshot;
    let start = start_of_record(scope);
    let lost = stops.iter_mut().filter(|stop| stop.client == Some(ClientStatus::Lost));
    let mut due: Vec<(Timestamp, &mut AllocStop)> = lost
        .filter_map(|stop| Some((start + state.time_to_own_stop(state.alloc(stop.id)?)?, stop)))
        .collect();
    due.sort_by_key(|(time, stop)| (*time, stop.id));

    let times: Vec<Timestamp> = due.iter().map(|(time, _)| *time).collect();
    for ((_, stop), followup) in due.into_iter().zip(followups.stopped_by_client(&times)) {
        stop.followup = followup;
    }
}

/// Gives each allocation whose time to stop a plan shortens in place a record of the earlier time. No other follow-up takes its place
/// before the allocation is lost, as that of one that becomes unknown would.
pub(crate) fn record_shortenings(
    scope: &Scope<'_>,
    updates: &mut [InPlaceUpdate],
    followups: &mut Followups<'_>,
) {
    let state = scope.snapshot;
    let mut records = BTreeMap::new();
    for update in updates {
        let Some(alloc) = state.alloc(update.id).filter(|alloc| !alloc.client_terminal()) else { continue };
        let group = update.job_version.and_then(|_| scope.job.group(&alloc.group));
        if let Some(time) = group.and_then(|group| state.time_before_shortening(alloc, group)) {
            let end = start_of_record(scope) + time;
            let create = || followups.record_earlier_time(end, scope.job.job_modify_index);
            update.followup = *records.entry(end).or_insert_with(create);
        } else if state.missed_time(alloc).is_some() {
            update.followup = EvalId::NONE;
        }
    }
}

/// An evaluation's creation is dated by the state's clock, which may be ahead, and its delay from then records the length of a wait.
fn start_of_record(scope: &Scope<'_>) -> Timestamp {
    scope.now.max(scope.snapshot.now)
}
