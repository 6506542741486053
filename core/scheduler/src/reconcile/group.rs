//! One group, step by step: what it has is sorted, what is too much stops, what is missing is placed.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{
    Alloc, AllocId, AllocState, ClientStatus, Deployment, DeploymentGroup, Name, StopReason, TaskGroup,
    Timestamp,
};
use state::availability::was_unknown;

use super::canary::{clean_up, stop_superseded, take};
use super::cut_off::awaits_batch_work;
use super::deployments::is_auto_revert;
use super::disconnect::{
    has_heir, is_outdated, is_replaced, mark_unknown, reconnect, returns_down, stop_failed_heirs,
    updates_absent,
};
use super::doubles::Bearers;
use super::excess::Excess;
use super::followup::Followups;
use super::kinds::Kinds;
use super::names::Names;
use super::outcome::{GroupOutcome, Note, PendingPlacement, Stop};
use super::place::{PlacementSources, keep_stable_out_of_turn, version};
use super::reschedule::{Sorted, is_held_back, sort, sort_disconnecting};
use super::rollout::{Step, Updates, sort_updates};
use super::scope::Scope;
use super::surplus;
use super::taint::{Class, classify, gets_replacement};
use super::verdicts::{excused_instances, healthy_instances};

/// Reconciles one group, which is none when only allocations have its name. `can_stay` says whether an allocation
/// could be updated where it runs.
pub(crate) fn reconcile_group(
    scope: &Scope<'_>,
    name: Name,
    group: Option<&TaskGroup>,
    allocs: Vec<Arc<Alloc>>,
    followups: &mut Followups<'_>,
    can_stay: &mut dyn FnMut(&Alloc, &TaskGroup) -> bool,
) -> GroupOutcome {
    let mut outcome = GroupOutcome::new(name);
    let Some(group) = group.filter(|group| group.count > 0 && !scope.job.stop) else {
        stop_all(scope, &mut outcome, allocs);
        return outcome;
    };
    let had_version = allocs.iter().any(|alloc| scope.is_current(alloc));
    let mut state = deployment_state(scope, group);
    let mut allocs = remembered(scope, group, &mut outcome, allocs);
    let canaries = clean_up(scope, &mut outcome, &state, &mut allocs);
    let mut kinds = sort_kinds(scope, &mut outcome, followups, allocs);
    kinds.lost.iter().for_each(|alloc| outcome.stop_counted(Stop::lost(Arc::clone(alloc))));
    note_later(&mut outcome, followups, std::mem::take(&mut kinds.later));

    let (count, serving) = apply_count(scope, group, &mut outcome, &state, &mut kinds, can_stay);
    let mut names = Names::new(u32::try_from(count).unwrap_or(u32::MAX), indexes(scope, &kinds));
    let canarying = state.desired_canaries > 0 && !state.promoted;
    let doubles = Excess {
        untainted: &mut kinds.untainted,
        away: &mut kinds.away,
        migrate: &mut kinds.migrate,
        canaries: &canaries,
        canarying,
        rescheduled: rescheduled(scope, &kinds.now, canarying),
        count: serving,
        is_stateful: group.is_stateful(),
    }
    .stop(scope, &mut outcome, &mut names);
    outcome.desired.ignore += kinds.away.len() as u64;
    let mut updates = sort_updates(scope, group, &mut outcome, &kinds.untainted, &doubles, can_stay);
    updates.needs_canaries |=
        !had_version && updates_absent(scope, group, kinds.now.iter().chain(&kinds.away));

    let missing = missing_canaries(scope, group, &state, &updates, &canaries);
    if missing > 0 {
        require_canaries(scope, group, &mut state);
        place_canaries(scope, &mut outcome, &mut names, &updates, &kinds, &canaries, missing);
        outcome.surplus = surplus::beyond(count, &updates.destructive);
    }
    let canarying = state.desired_canaries > 0 && !state.promoted;
    let existing = settled(&kinds, &canaries, canarying);
    let (reschedule, lost) = (&kinds.now, &kinds.lost);
    let wanted = PlacementSources { count, serving, existing, reschedule, lost, canarying };
    let place = wanted.placements(scope, &group.name, &mut names);
    let ready = !scope.paused() && !scope.failed() && !canarying;
    let step = Step::new(scope, group, count, &kinds.untainted, &place);
    take_placements(scope, &mut outcome, place, ready, canarying);
    let mut bearers = Bearers::new(count, planned(&kinds, &outcome), doubles);
    if ready {
        step.replace(scope, &updates, &mut bearers, &mut outcome);
    }
    migrate(scope, &mut outcome, &kinds.migrate, canarying, &mut bearers);
    truncate(scope, &mut outcome, count);
    keep_stable_out_of_turn(scope, &step, &mut outcome);

    updates.count(&mut outcome);
    outcome.deployment = new_deployment(scope, group, &state, &updates, had_version);
    outcome.complete = is_complete(scope, &outcome, &state, &kinds.now, missing, &updates);
    outcome.in_place = updates.in_place;
    outcome
}

/// Returns the group's count and the one that is in force, and gives up the instances beyond the latter that cannot stand in for others.
fn apply_count(
    scope: &Scope<'_>,
    group: &TaskGroup,
    outcome: &mut GroupOutcome,
    state: &DeploymentGroup,
    kinds: &mut Kinds,
    can_stay: &mut dyn FnMut(&Alloc, &TaskGroup) -> bool,
) -> (usize, usize) {
    let count = usize::try_from(group.count).unwrap_or(0);
    let serving = surplus::serving_count(scope, group, state, kinds, can_stay).unwrap_or(count);
    let is_beyond = |alloc: &Arc<Alloc>| alloc.index as usize >= serving;
    if group.is_stateful() || (kinds.all().any(is_beyond) && awaits_batch_work(scope, &group.name)) {
        kinds.drop_beyond(serving, outcome);
    }
    (count, serving)
}

/// Returns the group's state in a deployment that has to begin.
fn new_deployment(
    scope: &Scope<'_>,
    group: &TaskGroup,
    state: &DeploymentGroup,
    updates: &Updates,
    had_version: bool,
) -> Option<DeploymentGroup> {
    // An instance that was away needs a second deployment only to be replaced. That one must not wait for the others.
    let catches_up = had_version && scope.was_deployed(&group.name);
    let changes = !updates.destructive.is_empty() || (!updates.in_place.is_empty() && !catches_up);
    let desired_total = if catches_up {
        u32::try_from(updates.destructive.len()).unwrap_or(u32::MAX)
    } else {
        state.desired_total.saturating_sub(updates.failed)
    };
    let deploys = group.rolling_update().is_some() && !scope.batch && desired_total > 0;
    (scope.deployment.is_none() && deploys && (!had_version || changes))
        .then(|| DeploymentGroup { desired_total, ..state.clone() })
}

/// The allocations that count. What an older version of a batch job ran is ignored, and so is a failure before a stop or a promotion.
fn remembered(
    scope: &Scope<'_>,
    group: &TaskGroup,
    outcome: &mut GroupOutcome,
    mut allocs: Vec<Arc<Alloc>>,
) -> Vec<Arc<Alloc>> {
    for alloc in take(&mut allocs, |alloc| scope.failed_before_stop(alloc)) {
        outcome.stops.push(Stop::new(alloc, StopReason::NotNeeded));
    }
    let allocs = allocs.into_iter().filter(|alloc| is_remembered(scope, alloc));
    let (old, mut kept): (Vec<_>, Vec<_>) =
        allocs.partition(|alloc| scope.batch && alloc.is_terminal() && !scope.is_current(alloc));
    outcome.desired.ignore += old.len() as u64;
    if group.is_stateful() && !scope.batch {
        stop_superseded(outcome, &mut kept);
    }
    kept
}

/// Allocations that the server is done with are forgotten; finished batch work is remembered.
fn is_remembered(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    !alloc.desired.is_terminal() || (scope.batch && !alloc.transition().should_reschedule())
}

/// Stops every allocation that is not over.
fn stop_all(scope: &Scope<'_>, outcome: &mut GroupOutcome, allocs: Vec<Arc<Alloc>>) {
    for alloc in allocs.into_iter().filter(|alloc| !alloc.is_terminal()) {
        let lost = classify(scope.snapshot, &alloc, scope.now) == Class::Lost;
        outcome.desired.stop += 1;
        outcome.stops.push(if lost { Stop::lost(alloc) } else { Stop::new(alloc, StopReason::NotNeeded) });
    }
    outcome.complete = true;
}

/// The group's state in the current deployment, or in the one that may begin.
pub(super) fn deployment_state(scope: &Scope<'_>, group: &TaskGroup) -> DeploymentGroup {
    let current = scope.deployment.as_ref().and_then(|deployment| deployment.groups.get(group.name.as_str()));
    if let Some(state) = current {
        return state.clone();
    }
    let mut state = DeploymentGroup::default();
    if let Some(update) = group.rolling_update() {
        state.auto_revert = update.auto_revert;
        state.auto_promote = update.auto_promote;
        state.progress_deadline = update.progress_deadline;
        state.desired_total = u32::try_from(group.count).unwrap_or(0);
    }
    state
}

fn sort_kinds(
    scope: &Scope<'_>,
    outcome: &mut GroupOutcome,
    followups: &mut Followups<'_>,
    allocs: Vec<Arc<Alloc>>,
) -> Kinds {
    let mut kinds = Kinds::default();
    let (mut disconnecting, mut reconnecting) = (Vec::new(), Vec::new());
    for alloc in allocs {
        match classify(scope.snapshot, &alloc, scope.now) {
            // Its client is back, but has yet to say whether it still runs.
            Class::Reconnecting | Class::Migrate if !alloc.is_terminal() && is_replaced(scope, &alloc) => {
                kinds.away.push(alloc);
            }
            Class::Untainted => kinds.untainted.push(alloc),
            // It competes with what replaced it while its client was away.
            Class::Migrate if has_heir(scope, &alloc) => reconnecting.push(alloc),
            Class::Migrate => kinds.migrate.push(alloc),
            Class::Lost => kinds.lost.push(alloc),
            Class::Disconnecting => disconnecting.push(alloc),
            Class::Reconnecting => reconnecting.push(alloc),
            Class::Ignore => outcome.desired.ignore += 1,
        }
    }
    let returned = reconnecting.iter().filter(|alloc| !is_outdated(scope, alloc)).chain(&kinds.migrate);
    stop_failed_heirs(scope, outcome, returned, &mut kinds.untainted);
    let Sorted { stay, now, later } = sort(scope, std::mem::take(&mut kinds.untainted));
    (kinds.untainted, kinds.now, kinds.later) = (stay, now, later);
    // While its client is away the replacement counts in its place, and is what a new version replaces.
    kinds.away.extend(take(&mut kinds.untainted, |alloc| is_replaced(scope, alloc)));
    for alloc in take(&mut reconnecting, |alloc| !scope.held && returns_down(scope, alloc, &kinds.untainted))
    {
        outcome.wait = Some(format!("{} (allocation {}) to run again", alloc.name(), alloc.id.short()));
        kinds.away.push(alloc);
    }
    if !reconnecting.is_empty() {
        let absent = [&mut kinds.away, &mut kinds.now, &mut disconnecting];
        let mut back = reconnect(scope, outcome, reconnecting, &mut kinds.untainted, absent);
        kinds.migrate.extend(take(&mut back, |alloc| alloc.transition().should_migrate()));
        kinds.untainted.extend(back);
    }
    if !disconnecting.is_empty() {
        // One that was back for a moment only has its replacement already.
        let alone = disconnecting.iter().filter(|alloc| !has_heir(scope, alloc)).cloned();
        let (replaced, kept): (Vec<_>, Vec<_>) = alone.partition(|alloc| gets_replacement(alloc));
        let moved = sort_disconnecting(scope, replaced);
        mark_unknown(scope, outcome, followups, disconnecting);
        outcome.desired.reschedule_now += moved.now.len() as u64;
        kinds.untainted.extend(moved.stay);
        kinds.untainted.extend(kept);
        kinds.now.extend(moved.now);
        kinds.later.extend(moved.later);
    }
    kinds
}

/// Notes on failed allocations which evaluation will move them.
pub(super) fn note_later(
    outcome: &mut GroupOutcome,
    followups: &mut Followups<'_>,
    mut later: Vec<(Timestamp, Arc<Alloc>)>,
) {
    later.sort_by_key(|(at, alloc)| (*at, alloc.id));
    let times: Vec<Timestamp> = later.iter().map(|entry| entry.0).collect();
    let ids = followups.reschedule(&times);
    outcome.desired.reschedule_later += later.len() as u64;
    for ((_, alloc), followup) in later.into_iter().zip(ids) {
        if let Some(note) = outcome.notes.iter_mut().find(|note| note.alloc.id == alloc.id) {
            note.followup = followup;
            continue;
        }
        outcome.notes.push(Note { alloc, client: None, state: None, followup, reason: StopReason::None });
    }
}

/// The numbers that are taken. A lost one that was replaced before has no claim to its own.
fn indexes(scope: &Scope<'_>, kinds: &Kinds) -> impl Iterator<Item = u32> {
    let lost = kinds.lost.iter().filter(move |alloc| !has_heir(scope, alloc));
    kinds.untainted.iter().chain(&kinds.migrate).chain(&kinds.now).chain(lost).map(|alloc| alloc.index)
}

/// The numbers of what stays or moves, without canaries that await their promotion.
fn settled(kinds: &Kinds, canaries: &BTreeSet<AllocId>, canarying: bool) -> Vec<u32> {
    let staying = kinds.untainted.iter().filter(|alloc| !(canarying && canaries.contains(&alloc.id)));
    staying.chain(&kinds.migrate).map(|alloc| alloc.index).collect()
}

/// The numbers of what stays, moves or is placed.
fn planned(kinds: &Kinds, outcome: &GroupOutcome) -> impl Iterator<Item = u32> {
    let placed = outcome.place.iter().map(|place| place.index);
    kinds.untainted.iter().chain(&kinds.migrate).map(|alloc| alloc.index).chain(placed)
}

/// Counts the canaries that are still to be placed. A deployment that began with canaries needs them even when nothing of an
/// older version is left. One that began without gets none later, since nothing would promote them.
fn missing_canaries(
    scope: &Scope<'_>,
    group: &TaskGroup,
    state: &DeploymentGroup,
    updates: &Updates,
    canaries: &BTreeSet<AllocId>,
) -> usize {
    let Some(update) = group.rolling_update() else { return 0 };
    let wanted = usize::try_from(update.canary).unwrap_or(0);
    let begun = state.desired_canaries > 0;
    let is_deployed = scope
        .deployment
        .as_ref()
        .is_some_and(|deployment| deployment.groups.contains_key(group.name.as_str()));
    let none = state.promoted || (!begun && (is_deployed || !updates.needs_canaries));
    if none { 0 } else { wanted.saturating_sub(canaries.len()) }
}

fn require_canaries(scope: &Scope<'_>, group: &TaskGroup, state: &mut DeploymentGroup) {
    state.desired_canaries = group.rolling_update().map_or(0, |update| update.canary.try_into().unwrap_or(0));
    state.auto_promote |= is_auto_revert(scope.snapshot, scope.job);
}

fn place_canaries(
    scope: &Scope<'_>,
    outcome: &mut GroupOutcome,
    names: &mut Names,
    updates: &Updates,
    kinds: &Kinds,
    canaries: &BTreeSet<AllocId>,
    missing: usize,
) {
    if scope.paused() || scope.failed() {
        return;
    }
    let existing =
        kinds.all().filter(|alloc| canaries.contains(&alloc.id)).map(|alloc| alloc.index).collect();
    let replaced = updates.destructive.iter().map(|alloc| alloc.index).collect();
    let moving = kinds.migrate.iter().chain(&kinds.now).chain(&kinds.lost);
    let moving = moving.filter(|alloc| !scope.is_current(alloc)).map(|alloc| alloc.index).collect();
    outcome.desired.canary += missing as u64;
    let canary = |index| PendingPlacement { canary: true, ..PendingPlacement::new(index, scope.job) };
    outcome.place.extend(names.canaries(missing, &existing, &replaced, &moving).into_iter().map(canary));
}

/// Takes placements into the plan: all when the deployment allows it, else only instances that return, what replaces
/// lost ones and failed ones that are not held back.
fn take_placements(
    scope: &Scope<'_>,
    outcome: &mut GroupOutcome,
    place: Vec<PendingPlacement>,
    ready: bool,
    canarying: bool,
) {
    for place in place {
        let previous = place.previous.as_ref();
        let held_back = previous.is_some_and(|alloc| is_held_back(scope, alloc));
        let returns = previous.is_none() && (!canarying || place.job.version < scope.job.version);
        if !(ready || place.lost || returns || (place.reschedule && !held_back)) {
            continue;
        }
        outcome.desired.place += 1;
        outcome.desired.stop += u64::from(place.stop_previous);
        outcome.place.push(place);
    }
}

/// Counts the failed ones whose replacements are placed at once and take a place in the count.
fn rescheduled(scope: &Scope<'_>, due: &[Arc<Alloc>], canarying: bool) -> usize {
    let is_left_out = |alloc: &Alloc| (canarying && alloc.is_canary()) || is_held_back(scope, alloc);
    due.iter().filter(|alloc| !is_left_out(alloc)).count()
}

fn migrate(
    scope: &Scope<'_>,
    outcome: &mut GroupOutcome,
    allocs: &[Arc<Alloc>],
    canarying: bool,
    bearers: &mut Bearers,
) {
    outcome.desired.migrate += allocs.len() as u64;
    for alloc in allocs {
        // Its disk is the instance's again, also if the move finds no room at first, or its client leaves once more.
        let is_back =
            (!alloc.next.is_none() || was_unknown(alloc).is_some()) && alloc.sticky_disk().is_some();
        let state = is_back.then_some(AllocState { status: ClientStatus::Running, time: scope.now });
        outcome.stops.push(Stop { state, ..Stop::new(Arc::clone(alloc), StopReason::Migrating) });
        let transition = alloc.transition();
        let stops_only = transition.should_reschedule() || transition.migrate_disable_placement == Some(true);
        if scope.batch && stops_only {
            continue;
        }
        let canary = alloc.is_canary();
        let free = if bearers.is_double(alloc) { bearers.renumber(alloc) } else { None };
        outcome.place.push(PendingPlacement {
            index: free.unwrap_or(alloc.index),
            previous: Some(Arc::clone(alloc)),
            reschedule: false,
            stop_previous: false,
            lost: false,
            inherited: Vec::new(),
            canary,
            job: version(scope, &outcome.group, Some(alloc), canarying && !canary),
        });
    }
}

/// Never more placements than the count, but canaries do not crowd out the older version that runs beside them.
fn truncate(scope: &Scope<'_>, outcome: &mut GroupOutcome, count: usize) {
    if outcome.place.len() > count {
        let beyond = outcome.place.split_off(count);
        outcome.place.extend(beyond.into_iter().filter(|place| place.job.version < scope.job.version));
    }
}

fn is_complete(
    scope: &Scope<'_>,
    outcome: &GroupOutcome,
    state: &DeploymentGroup,
    now: &[Arc<Alloc>],
    missing_canaries: usize,
    updates: &Updates,
) -> bool {
    // No report follows the update of one whose client is away, and so no evaluation.
    let quiet = updates.replaced() == 0
        && updates.in_place.iter().all(|alloc| alloc.client == ClientStatus::Unknown)
        && outcome.place.is_empty()
        && outcome.desired.migrate == 0
        && now.is_empty()
        && outcome.desired.reschedule_later == 0
        && missing_canaries == 0;
    let is_proven = |deployment: &Arc<Deployment>| {
        let (snapshot, group) = (scope.snapshot, &*outcome.group);
        let done =
            healthy_instances(snapshot, deployment, group) + excused_instances(snapshot, deployment, group);
        !deployment.groups.contains_key(group) || done >= state.desired_total.max(state.desired_canaries)
    };
    quiet
        && scope.deployment.as_ref().is_some_and(is_proven)
        && (state.desired_canaries == 0 || state.promoted)
}
