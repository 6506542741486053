//! Allocations that a client stops by itself once it has lost its servers (`stop_on_client_after`).
//!
//! Until then, their instances get no other allocation. The lost allocation's follow-up evaluation ends that wait.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, AllocId, AllocStop, ClientStatus, StopReason, Timestamp};
use state::State;
use state::availability::is_cut_off;

use super::disconnect::heirs;
use super::followup::Followups;
use super::outcome::{GroupOutcome, PendingPlacement};
use super::scope::Scope;
use super::taint::{Taint, has_started_task, taint};

/// Postpones the placements and updates of instances that may still run on a silent client. One that has started elsewhere since
/// has nothing to gain from that.
pub(crate) fn await_own_stops(scope: &Scope<'_>, outcomes: &mut [GroupOutcome]) {
    if !outcomes.iter().any(GroupOutcome::places) {
        return;
    }
    let state = scope.snapshot;
    let is_awaited = |alloc: &&Arc<Alloc>| {
        let is_due = alloc.client == ClientStatus::Lost && alloc.followup_eval == scope.eval.id;
        !is_due && state.awaits_own_stop(alloc) && !heirs(state, alloc).any(|heir| has_started_task(heir))
    };
    let awaited: Vec<&Arc<Alloc>> = state.allocs_of_job(&scope.eval.job).filter(is_awaited).collect();
    if awaited.is_empty() {
        return;
    }

    for outcome in outcomes {
        let own: Vec<_> = awaited.iter().copied().filter(|alloc| alloc.group == outcome.group).collect();
        let postponed = postpone_placements(scope, outcome, &own) + postpone_updates(outcome, &own);
        if let Some(alloc) = own.iter().find(|alloc| postponed > 0 && may_end_unnoticed(scope, alloc)) {
            outcome.wait = Some(format!("client {}, which may still run {}", alloc.node_name, alloc.name()));
        }
    }
}

/// Whether the wait for an allocation can end without an evaluation: its client returns within its grace, or its follow-up is due and
/// gets cancelled in favour of this one.
fn may_end_unnoticed(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    let state = scope.snapshot;
    taint(state, alloc) == Taint::Awaited
        || state.eval(alloc.followup_eval).is_some_and(|followup| followup.wait_until <= scope.now)
}

fn postpone_placements(scope: &Scope<'_>, outcome: &mut GroupOutcome, awaited: &[&Arc<Alloc>]) -> u64 {
    let ids: BTreeSet<AllocId> = awaited.iter().map(|alloc| alloc.id).collect();
    let numbers: BTreeSet<(u32, bool)> =
        awaited.iter().map(|alloc| (alloc.index, alloc.is_canary())).collect();
    let count = scope.job.group(&outcome.group).map_or(0, |group| group.count);
    // One that stood in for a lower number is replaced under that number.
    let stands_in =
        |alloc: &Alloc| !alloc.is_canary() && i64::from(alloc.index) >= count && !is_cut_off(alloc, count);
    let mut stand_ins = awaited.iter().filter(|alloc| alloc.is_terminal() && stands_in(alloc));

    let waits = |place: &mut PendingPlacement| {
        numbers.contains(&(place.index, place.canary))
            || match &place.previous {
                Some(previous) => ids.contains(&previous.id),
                None => !place.canary && stand_ins.next().is_some(),
            }
    };
    let postponed = outcome.place.extract_if(.., waits).count() as u64;
    outcome.desired.place = outcome.desired.place.saturating_sub(postponed);
    postponed
}

fn postpone_updates(outcome: &mut GroupOutcome, awaited: &[&Arc<Alloc>]) -> u64 {
    let ids: BTreeSet<AllocId> = awaited.iter().map(|alloc| alloc.id).collect();
    let postponed = outcome.destructive.extract_if(.., |(_, alloc)| ids.contains(&alloc.id)).count() as u64;
    outcome.desired.destructive_update = outcome.desired.destructive_update.saturating_sub(postponed);
    outcome.desired.ignore += postponed;
    postponed
}

/// Returns the last time at which an instance had to wait for a client to stop this allocation.
pub(super) fn last_wait_for_own_stop(state: &State, now: Timestamp, alloc: &Alloc) -> Option<Timestamp> {
    if state.awaits_own_stop(alloc) {
        return Some(now);
    }
    if alloc.reason != StopReason::Lost {
        return None;
    }
    state.time_to_own_stop(alloc)?;
    let is_reported = matches!(alloc.client, ClientStatus::Complete | ClientStatus::Failed);
    let latest = if is_reported { alloc.modify_time } else { now };
    Some(state.eval(alloc.followup_eval)?.wait_until.min(latest))
}

/// Gives each allocation that a plan marks as lost an evaluation for the time at which its client has stopped it.
pub(crate) fn follow_own_stops(scope: &Scope<'_>, stops: &mut [AllocStop], followups: &mut Followups<'_>) {
    let state = scope.snapshot;
    let lost = stops.iter_mut().filter(|stop| stop.client == Some(ClientStatus::Lost));
    let mut due: Vec<(Timestamp, &mut AllocStop)> = lost
        .filter_map(|stop| Some((scope.now + state.time_to_own_stop(state.alloc(stop.id)?)?, stop)))
        .collect();
    due.sort_by_key(|(time, stop)| (*time, stop.id));

    let times: Vec<Timestamp> = due.iter().map(|(time, _)| *time).collect();
    for ((_, stop), followup) in due.into_iter().zip(followups.stopped_by_client(&times)) {
        stop.followup = followup;
    }
}
