//! Clients that went away and clients that came back.

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::iter::successors;
use std::sync::Arc;

use model::{
    Alloc, AllocState, ClientStatus, DesiredStatus, EvalId, Job, Nanos, ReconcileRule, RunState, StopReason,
    TaskGroup, Timestamp, needs_replacement,
};
use state::State;
use state::availability::{Condition, is_working, was_unknown};
use state::storage::MAX_CHAIN;

use super::canary::take;
use super::followup::Followups;
use super::outcome::{GroupOutcome, Note, Stop};
use super::rollout::rolled_back_with_disk;
use super::scope::Scope;
use super::taint::{present_lost_after, ruling_group};

/// Marks allocations of clients that went away, with evaluations that give them up in time.
pub(super) fn mark_unknown(
    scope: &Scope<'_>,
    outcome: &mut GroupOutcome,
    followups: &mut Followups<'_>,
    mut allocs: Vec<Arc<Alloc>>,
) {
    let due = |alloc: &Alloc| scope.now + present_lost_after(scope.snapshot, alloc).unwrap_or(Nanos::ZERO);
    allocs.sort_by_key(|alloc| (due(alloc), alloc.id));
    let times: Vec<Timestamp> = allocs.iter().map(|alloc| due(alloc)).collect();
    let ids = followups.disconnect(&times);
    outcome.desired.disconnect += allocs.len() as u64;
    for (alloc, followup) in allocs.into_iter().zip(ids) {
        let state = AllocState { status: ClientStatus::Unknown, time: scope.now };
        outcome.notes.push(Note {
            alloc,
            client: Some(ClientStatus::Unknown),
            state: Some(state),
            followup,
            reason: StopReason::Unknown,
        });
    }
}

/// Has unknown allocations that get other `disconnect` rules in place looked at again. No report of theirs will cause an evaluation.
pub(crate) fn follow_new_rules(scope: &Scope<'_>, outcome: &GroupOutcome, followups: &mut Followups<'_>) {
    let Some(group) = scope.job.group(&outcome.group) else { return };
    let gets_new_rules = |alloc: &Arc<Alloc>| {
        alloc.client == ClientStatus::Unknown
            && alloc.task_group().is_some_and(|old| old.disconnect != group.disconnect)
    };
    if outcome.in_place.iter().any(gets_new_rules) {
        followups.disconnect(&[scope.now]);
    }
}

/// Has a job looked at whenever `lost_after` ends for an unknown allocation of an older version, since that time may have changed.
pub(crate) fn follow_lost_after(state: &State, job: &Job, now: Timestamp, followups: &mut Followups<'_>) {
    let key = job.key();
    let mut counts = state.job_summary(&key).into_iter().flat_map(|summary| summary.groups.values());
    if job.stop || counts.all(|counts| counts.unknown == 0) {
        return;
    }

    let is_concerned = |alloc: &&Arc<Alloc>| {
        alloc.client == ClientStatus::Unknown && !alloc.is_terminal() && alloc.job.version != job.version
    };
    let end = |alloc: &Arc<Alloc>| Some(was_unknown(alloc)?.time + present_lost_after(state, alloc)?);
    let mut ends: BTreeSet<Timestamp> =
        state.allocs_of_job(&key).filter(is_concerned).filter_map(end).collect();
    for eval in state.open_evals_of_job(&key).filter(|eval| eval.id != followups.origin()) {
        ends.remove(&eval.wait_until);
    }
    // In a batch, all but the first would be looked at too early.
    for end in ends.into_iter().filter(|end| *end > now) {
        followups.disconnect(&[end]);
    }
}

/// Whether something that goes on, or has finished its work, has taken the place of an allocation, directly or after others that ended.
pub(super) fn has_heir(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    heirs(scope.snapshot, alloc).any(|heir| !heir.is_terminal() || has_finished(scope, heir))
}

/// Whether batch work was finished by an allocation that came back, and whose replacement was stopped for it.
pub(super) fn has_finished_itself(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    has_finished(scope, alloc) && !is_superseded(scope.snapshot, alloc)
}

/// Whether the result of a replacement counts instead of an allocation's own.
pub(crate) fn is_superseded(state: &State, alloc: &Alloc) -> bool {
    heirs(state, alloc).last().is_some_and(|last| last.desired == DesiredStatus::Run)
}

/// Whether an allocation has ever been unknown.
pub(super) fn was_away(alloc: &Alloc) -> bool {
    alloc.rare.iter().flat_map(|rare| &rare.states).any(|mark| mark.status == ClientStatus::Unknown)
}

/// Whether an unknown allocation has had no replacement in this absence. After an earlier one it still names the replacement that was
/// stopped for it.
pub(super) fn is_unreplaced(state: &State, alloc: &Alloc) -> bool {
    let states = alloc.rare.as_ref().map(|rare| rare.states.as_slice()).unwrap_or_default();
    let is_of_earlier_absence = || {
        let is_earlier = |heir: &Arc<Alloc>| states.last().is_some_and(|mark| heir.create_time < mark.time);
        states.iter().any(|state| state.status != ClientStatus::Unknown)
            && state.alloc(alloc.next).is_none_or(is_earlier)
            && !is_superseded(state, alloc)
    };
    alloc.client == ClientStatus::Unknown && (alloc.next.is_none() || is_of_earlier_absence())
}

/// Whether an unknown allocation has been replaced in this absence. Its replacements stand for the instance, even if they have ended.
pub(super) fn is_replaced(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    alloc.client == ClientStatus::Unknown && (has_heir(scope, alloc) || !is_unreplaced(scope.snapshot, alloc))
}

fn has_finished(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    scope.batch && alloc.desired == DesiredStatus::Run && alloc.client == ClientStatus::Complete
}

/// Returns the allocations that have replaced one, oldest first.
pub(super) fn heirs<'a>(state: &'a State, alloc: &Alloc) -> impl Iterator<Item = &'a Arc<Alloc>> {
    successors(state.alloc(alloc.next), |heir| state.alloc(heir.next)).take(MAX_CHAIN)
}

/// Stops the failed or unhealthy replacements of allocations that came back and go on or move. If they were rescheduled, the instance
/// would run twice, and the one that works or has the data could be the one to go.
pub(super) fn stop_failed_heirs<'a>(
    scope: &Scope<'_>,
    outcome: &mut GroupOutcome,
    returned: impl Iterator<Item = &'a Arc<Alloc>>,
    others: &mut Vec<Arc<Alloc>>,
) {
    let has_failed =
        |heir: &Alloc| heir.client == ClientStatus::Failed || heir.transition().should_reschedule();
    for alloc in returned.filter(|alloc| !alloc.is_terminal()) {
        let Some(last) = heirs(scope.snapshot, alloc).last().filter(|last| last.index == alloc.index) else {
            continue;
        };
        for heir in take(others, |other| other.id == last.id && has_failed(other)) {
            outcome.stop_counted(Stop::new(heir, StopReason::Reconnected));
        }
    }
}

/// Whether an instance of a service came back but is not known to run, and would displace a replacement that works.
pub(super) fn returns_down(scope: &Scope<'_>, alloc: &Alloc, others: &[Arc<Alloc>]) -> bool {
    let condition = Condition::of(scope.snapshot, scope.now, alloc);
    let is_displaced = |other: &Arc<Alloc>| {
        replaces(scope, other, alloc)
            && is_working(scope.snapshot, scope.now, other)
            && !keeps_replacement(scope, alloc, other)
    };
    !scope.batch
        && !alloc.is_terminal()
        && matches!(
            condition,
            Condition::Crashed | Condition::Starting | Condition::Restarting | Condition::Unreachable
        )
        && !is_outdated(scope, alloc)
        && others.iter().any(is_displaced)
}

/// Decides between allocations that came back and their replacements, of which one goes on. Returns those that came back
/// and stay or move; replacements that go are taken out of `others` and, where their own clients are away, out of `absent`.
pub(super) fn reconnect(
    scope: &Scope<'_>,
    outcome: &mut GroupOutcome,
    mut reconnecting: Vec<Arc<Alloc>>,
    others: &mut Vec<Arc<Alloc>>,
    mut absent: [&mut Vec<Arc<Alloc>>; 3],
) -> Vec<Arc<Alloc>> {
    reconnecting.retain(|alloc| {
        let stop = if alloc.client == ClientStatus::Failed {
            let stop = Stop::new(Arc::clone(alloc), StopReason::Rescheduled);
            Stop { client: Some(ClientStatus::Failed), ..stop }
        } else if is_outdated(scope, alloc) {
            // If nothing has taken its place, its disk is still the instance's.
            let is_awaited = alloc.sticky_disk().is_some() && !has_heir(scope, alloc);
            if is_awaited {
                let state = Some(AllocState { status: ClientStatus::Running, time: scope.now });
                Stop { state, ..Stop::new(Arc::clone(alloc), StopReason::Updating) }
            } else {
                Stop::new(Arc::clone(alloc), StopReason::NotNeeded)
            }
        } else {
            return true;
        };
        outcome.stop_counted(stop);
        false
    });
    // Several of one line may be back at once: the first decides about those that followed it.
    reconnecting.sort_by_key(|alloc| (alloc.create_index, alloc.id));
    let mut back = Vec::new();
    while !reconnecting.is_empty() {
        let alloc = reconnecting.remove(0);
        let follows = |other: &Alloc| replaces(scope, other, &alloc);
        let runs_before = others.iter().chain(&back).any(|other| replaces(scope, &alloc, other));
        let present = others.iter().filter(|other| other.client != ClientStatus::Unknown);
        let mut replacements = present.chain(&reconnecting).filter(|other| follows(other));
        let is_done = heirs(scope.snapshot, &alloc).any(|heir| has_finished(scope, heir));
        if is_done
            || runs_before
            || replacements.any(|replacement| keeps_replacement(scope, &alloc, replacement))
        {
            outcome.stop_counted(Stop::new(alloc, StopReason::NotNeeded));
            continue;
        }
        let mut gone = [take(others, follows), take(&mut reconnecting, follows)].concat();
        gone.extend(absent.iter_mut().flat_map(|allocs| take(allocs, follows)));
        for replacement in gone {
            outcome.stop_counted(Stop::new(replacement, StopReason::Reconnected));
        }
        outcome.desired.reconnect += 1;
        let state = AllocState { status: alloc.client, time: scope.now };
        // The stop of one that moves records its return.
        if !awaits_report(scope, &alloc) && !alloc.transition().should_migrate() {
            outcome.notes.push(Note {
                alloc: Arc::clone(&alloc),
                client: None,
                state: Some(state),
                followup: EvalId::NONE,
                reason: StopReason::None,
            });
        }
        back.push(alloc);
    }
    back
}

/// Whether an unknown allocation was written after the last change of its node, as by a mark after its return.
/// Each further mark would wake the evaluations that wait for that node, including the one that made it.
fn awaits_report(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    alloc.client == ClientStatus::Unknown
        && scope.snapshot.node(alloc.node).is_some_and(|node| node.modify_index < alloc.modify_index)
}

/// Whether an allocation that came back stops, whatever has become of its replacement.
pub(super) fn is_outdated(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    let transition = alloc.transition();
    let has_to_leave = if transition.should_migrate() {
        !moves_with_disk(scope, alloc)
    } else {
        transition.should_reschedule()
    };
    alloc.desired != DesiredStatus::Run
        || has_to_leave
        || transition.force_reschedule == Some(true)
        || (is_behind(alloc, scope.job) && !awaits_turn(scope, alloc))
}

/// Whether the job's version will replace one of these if it comes back, which calls for canaries as if it were there.
pub(super) fn updates_absent<'a>(
    scope: &Scope<'_>,
    group: &TaskGroup,
    mut allocs: impl Iterator<Item = &'a Arc<Alloc>>,
) -> bool {
    let is_rolled_back = rolled_back_with_disk(scope, group);
    !scope.held
        && !scope.inherits_failure()
        && allocs.any(|alloc| {
            !alloc.is_terminal()
                && needs_replacement(&alloc.job, scope.job, &group.name)
                && !is_outdated(scope, alloc)
                && !is_rolled_back(alloc)
        })
}

/// Whether a service that has to be placed anew can hand its sticky disk over, on its own node or another.
fn moves_with_disk(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    let may_stay = || scope.snapshot.node(alloc.node).is_some_and(|node| node.is_ready());
    !scope.batch && alloc.sticky_disk().is_some_and(|disk| disk.migrate || may_stay())
}

/// Whether the rollout that replaces an allocation is still open, and so decides when it goes.
fn awaits_turn(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    let has_overtaken = |stable: &Arc<Job>| {
        alloc.job.version < stable.version && needs_replacement(&alloc.job, stable, &alloc.group)
    };
    !scope.batch
        && alloc.job.create_index == scope.job.create_index
        && scope.job.group(&alloc.group).and_then(TaskGroup::rolling_update).is_some()
        && !scope.was_deployed(&alloc.group)
        && !scope.last_stable().is_some_and(has_overtaken)
}

/// Whether an allocation has an older version than `job`. With a sticky disk only other tasks count: it would lose its data for a change,
/// such as that of the count, which it can take in place.
fn is_behind(alloc: &Alloc, job: &Job) -> bool {
    let has_to_go = || alloc.sticky_disk().is_none() || needs_replacement(&alloc.job, job, &alloc.group);
    alloc.job.create_index < job.create_index || (alloc.job.version < job.version && has_to_go())
}

/// Whether `other` replaces `alloc`, directly or through others that ended.
fn replaces(scope: &Scope<'_>, other: &Alloc, alloc: &Alloc) -> bool {
    if other.is_terminal() || other.id == alloc.id {
        return false;
    }
    let mut previous = other.previous;
    for _ in 0..MAX_CHAIN {
        if previous == alloc.id {
            return true;
        }
        let Some(before) = scope.snapshot.alloc(previous) else { return false };
        previous = before.previous;
    }
    false
}

/// Whether the replacement stays and the one that came back goes. A newer version has to have shown that it works.
fn keeps_replacement(scope: &Scope<'_>, alloc: &Alloc, replacement: &Alloc) -> bool {
    let disconnect = ruling_group(scope.snapshot, alloc).and_then(|group| group.disconnect.as_ref());
    let rule = disconnect.and_then(|disconnect| disconnect.reconcile.known());
    if is_behind(alloc, &replacement.job) {
        let is_on_trial = !replacement.deployment.is_none() && !replacement.was_updated_in_place();
        return replacement.verdict().unwrap_or_else(|| {
            matches!(rule, Some(ReconcileRule::KeepReplacement))
                || (!is_on_trial && is_working(scope.snapshot, scope.now, replacement))
        });
    }
    let is_healthier = alloc.verdict() == Some(false)
        && !alloc.task_group().is_some_and(|group| group.is_stateful())
        && is_working(scope.snapshot, scope.now, replacement);
    match rule {
        Some(ReconcileRule::KeepOriginal) => false,
        _ if is_healthier => true,
        Some(ReconcileRule::KeepReplacement) => true,
        Some(ReconcileRule::LongestRunning) => started(replacement) < started(alloc),
        Some(ReconcileRule::BestScore) | None => {
            let better = best_score(replacement).total_cmp(&best_score(alloc)) == Ordering::Greater;
            let runs = |alloc: &Alloc| alloc.client == ClientStatus::Running;
            better && (runs(replacement) || !runs(alloc))
        }
    }
}

fn best_score(alloc: &Alloc) -> f64 {
    alloc.metrics.scores.iter().map(|score| score.score).fold(0.0, f64::max)
}

/// Returns the start time of its leader, or else of its first task; the far future when nothing runs.
fn started(alloc: &Alloc) -> Timestamp {
    let leader = alloc.task_group().and_then(|group| group.tasks.iter().find(|task| task.leader));
    let leader = leader
        .and_then(|task| alloc.tasks.get(task.name.as_str()))
        .filter(|state| state.state == RunState::Running);
    let running = alloc.tasks.values().filter(|state| state.state == RunState::Running);
    let first = running.map(|state| state.started_at).min();
    leader.map(|state| state.started_at).or(first).unwrap_or(Timestamp(i64::MAX))
}
