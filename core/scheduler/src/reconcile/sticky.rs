//! Rules for groups whose instances have data of their own: each new allocation has to find its instance's.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{
    Alloc, AllocId, AllocState, ClientStatus, Deployment, Job, StopReason, TaskGroup, Timestamp,
    needs_replacement,
};
use state::State;
use state::availability::was_unknown;
use state::storage::{Retention, longest_wait_for_disk, took_over_at, unclaimed_disks};

use super::deployments::is_auto_revert;
use super::disconnect::{is_unreplaced, was_away};
use super::outcome::{GroupOutcome, Note, PendingPlacement, Stop};
use super::scope::Scope;
use super::taint::{Taint, taint};
use super::verdicts::only_scales;
use crate::way_back::{WayBack, earlier_holders};

/// The most disks whose nodes a group's placements avoid. Each of them is scored anew for every placement.
const MAX_RESERVED: usize = 256;

/// The allocations of a group whose data nobody has taken over: a sticky disk, or else a host volume at a lost address.
pub(crate) struct UnclaimedDisks {
    by_index: BTreeMap<u32, Arc<Alloc>>,
    is_sticky: bool,
}

impl UnclaimedDisks {
    pub(crate) fn find(scope: &Scope<'_>, group: Option<&TaskGroup>, allocs: &[Arc<Alloc>]) -> Self {
        let is_sticky = group.and_then(TaskGroup::sticky_disk).is_some();
        let Some(group) = group.filter(|group| is_sticky || group.has_local_volume()) else {
            return Self { by_index: BTreeMap::new(), is_sticky };
        };
        let holders = unclaimed_disks(scope.job, allocs.iter()).into_iter();
        let holders = holders.filter(|alloc| is_sticky || scope.snapshot.stranded_on(group, alloc).is_some());
        Self { by_index: holders.map(|alloc| (alloc.index, Arc::clone(alloc))).collect(), is_sticky }
    }

    /// Makes each of them, or a sticky disk that the outcome itself stops, the predecessor of the new placement with its index.
    pub(crate) fn assign(self, scope: &Scope<'_>, outcome: &mut GroupOutcome) {
        let mut holders = self.by_index;
        if self.is_sticky {
            reserve_nodes(scope, outcome, &holders);
            let stopped = outcome.stops.iter().map(|stop| &stop.alloc).filter(|alloc| !alloc.is_canary());
            holders.extend(stopped.map(|alloc| (alloc.index, Arc::clone(alloc))));

            detach_doubles(scope.job, outcome, |index| holders.contains_key(&index));
            confirm_keepers(scope, outcome, &holders);
        }
        for previous in outcome.place.iter().filter_map(|place| place.previous.as_ref()) {
            if holders.get(&previous.index).is_some_and(|holder| holder.id == previous.id) {
                holders.remove(&previous.index);
            }
        }
        for place in outcome.place.iter_mut().filter(|place| place.previous.is_none() && !place.canary) {
            place.previous = holders.remove(&place.index);
        }
    }
}

/// Has placements avoid the nodes with disks that cannot move, and whose instances are placed later, as after a reschedule delay.
fn reserve_nodes(scope: &Scope<'_>, outcome: &mut GroupOutcome, holders: &BTreeMap<u32, Arc<Alloc>>) {
    let Some(group) = scope.job.group(&outcome.group).filter(|group| group.has_fixed_disk()) else { return };
    let updated = outcome.destructive.iter().map(|(index, _)| *index);
    let placed: BTreeSet<u32> =
        outcome.place.iter().filter(|place| !place.canary).map(|place| place.index).chain(updated).collect();
    let waiting = holders
        .values()
        .filter(|holder| i64::from(holder.index) < group.count && !placed.contains(&holder.index));
    let home = |holder: &Arc<Alloc>| scope.snapshot.data_node(scope.job, group, holder.index, Some(holder));
    outcome.reserved = waiting.take(MAX_RESERVED).filter_map(home).collect();
}

/// Stops the doubles that would be replaced under a number that has a disk, and leaves their replacements without a predecessor.
/// These would otherwise bring the double's disk along.
fn detach_doubles(job: &Arc<Job>, outcome: &mut GroupOutcome, has_disk: impl Fn(u32) -> bool) {
    let intrudes = |index: u32, alloc: &Alloc| index != alloc.index && has_disk(index);
    for place in &mut outcome.place {
        let Some(double) = place.previous.take_if(|alloc| intrudes(place.index, alloc)) else { continue };
        outcome.notes.retain(|note| note.alloc.id != double.id);
        match outcome.stops.iter_mut().find(|stop| stop.alloc.id == double.id) {
            Some(stop) => stop.reason = StopReason::NotNeeded,
            None => outcome.stops.push(Stop::new(double, StopReason::NotNeeded)),
        }
        *place = PendingPlacement::new(place.index, &place.job);
    }
    for (index, double) in outcome.destructive.extract_if(.., |(index, alloc)| intrudes(*index, alloc)) {
        outcome.stops.push(Stop::new(double, StopReason::NotNeeded));
        outcome.place.push(PendingPlacement::new(index, job));
    }
}

/// Records that an allocation stands for its instance again when a newer double goes, or a canary has ended beside it. That one
/// would otherwise seem to have taken its disk over, since a promotion takes the mark from dead canaries too.
fn confirm_keepers(scope: &Scope<'_>, outcome: &mut GroupOutcome, holders: &BTreeMap<u32, Arc<Alloc>>) {
    let placed = outcome.place.iter().filter_map(|place| place.previous.as_ref());
    let replaced = outcome.destructive.iter().map(|(_, alloc)| alloc).chain(placed);
    let leaving: Vec<&Arc<Alloc>> = outcome.stops.iter().map(|stop| &stop.alloc).chain(replaced).collect();
    let leaving_ids: BTreeSet<AllocId> = leaving.iter().map(|alloc| alloc.id).collect();
    let (ended, standing): (Vec<_>, Vec<_>) = placed_canaries(scope, &outcome.group)
        .partition(|canary| canary.is_terminal() || leaving_ids.contains(&canary.id));

    let mut newest = BTreeMap::new();
    for alloc in leaving.into_iter().filter(|alloc| !alloc.is_canary()).chain(ended) {
        let since = newest.entry(alloc.index).or_default();
        *since = took_over_at(alloc).max(*since);
    }
    // A canary that may yet be promoted has to remain the newest of its instance.
    for canary in standing.iter().filter(|canary| canary.is_canary()) {
        newest.remove(&canary.index);
    }
    if newest.is_empty() {
        return;
    }

    let of_group =
        || scope.snapshot.allocs_of_job(&scope.eval.job).filter(|alloc| alloc.group == outcome.group);
    let goes_on =
        |alloc: &&Arc<Alloc>| !alloc.is_terminal() && !alloc.is_canary() && !leaving_ids.contains(&alloc.id);
    let served: BTreeSet<u32> = of_group().filter(goes_on).map(|alloc| alloc.index).collect();
    let decided: BTreeSet<AllocId> =
        outcome.notes.iter().map(|note| note.alloc.id).chain(leaving_ids).collect();
    let keeps = |alloc: &&Arc<Alloc>| {
        let has_disk = if alloc.is_terminal() {
            // A double that is preempted while it stops looks interrupted, although the instance runs on.
            !served.contains(&alloc.index)
                && holders.get(&alloc.index).is_some_and(|holder| holder.id == alloc.id)
        } else {
            !alloc.is_canary()
        };
        let is_older =
            newest.get(&alloc.index).is_some_and(|since| took_over_at(alloc) < *since && since.0 < scope.now);
        // A return is recorded by the rules for `disconnect`.
        has_disk && is_older && was_unknown(alloc).is_none() && !decided.contains(&alloc.id)
    };
    let keepers: Vec<_> = of_group().filter(keeps).collect();
    outcome.notes.extend(keepers.into_iter().map(|alloc| Note {
        alloc: Arc::clone(alloc),
        client: None,
        state: Some(AllocState { status: alloc.client, time: scope.now }),
        followup: alloc.followup_eval,
        reason: StopReason::None,
    }));
}

fn placed_canaries<'a>(scope: &'a Scope<'_>, group: &str) -> impl Iterator<Item = &'a Arc<Alloc>> {
    let deployment = scope.deployment.as_ref().filter(|deployment| deployment.status.is_active());
    let group = deployment.and_then(|deployment| deployment.groups.get(group));
    group.into_iter().flat_map(|group| &group.placed_canaries).filter_map(|id| scope.snapshot.alloc(*id))
}

/// Postpones replacements whose disks are on a client that has just fallen silent, as when its agent restarts. Anywhere else they
/// would start empty. The wait ends with the node's grace, unless `disconnect` prolongs it. An update of a service also waits for an
/// allocation that may come back, unless the new version drops the rule that asks for it.
pub(crate) fn await_silent_nodes(scope: &Scope<'_>, outcome: &mut GroupOutcome) {
    let insists = |group: Option<&TaskGroup>| group.and_then(longest_wait_for_disk).is_some();
    let is_absent = |alloc: &Alloc| {
        let is_unknown =
            alloc.client == ClientStatus::Unknown || taint(scope.snapshot, alloc) == Taint::Disconnected;
        let new = scope.job.group(&alloc.group);
        let is_released =
            new.and_then(TaskGroup::lost_after).is_none() || (insists(alloc.task_group()) && !insists(new));
        !scope.batch && !alloc.is_terminal() && is_unknown && alloc.sticky_disk().is_some() && !is_released
    };
    let absent: Vec<_> = outcome.destructive.extract_if(.., |(_, alloc)| is_absent(alloc)).collect();
    let mut awaited = absent.first().map(|(_, alloc)| alloc);
    let mut waits = |previous: &Arc<Alloc>| {
        let holder = previous.sticky_disk().and_then(|_| scope.snapshot.lineage(previous.id).last());
        let silent = holder.filter(|holder| {
            taint(scope.snapshot, holder) == Taint::Awaited
                || scope.snapshot.awaits_disk_of(scope.now, holder)
        });
        let silent = silent.or_else(|| {
            let way = WayBack::find(scope.snapshot, scope.job, previous);
            way.filter(WayBack::is_awaited).map(|way| way.holder)
        });
        awaited = awaited.or(silent);
        silent.is_some()
    };

    outcome.destructive.retain(|(_, alloc)| !waits(alloc));
    let mut is_postponed = |place: &PendingPlacement| place.previous.as_ref().is_some_and(&mut waits);
    outcome.place.retain(|place| !is_postponed(place));
    outcome.gang.take_if(|start| start.members.iter().any(|(_, place)| is_postponed(place)));

    if let Some(holder) = awaited {
        outcome.wait = Some(format!("client {}, which has the disk of {}", holder.node_name, holder.name()));
    }
}

/// Returns the last time at which a deployment had to wait for a sticky disk on a disconnected client.
pub(super) fn last_wait_for_disk(
    state: &State,
    now: Timestamp,
    deployment: &Deployment,
    group: &str,
) -> Option<Timestamp> {
    let job = state.job_version(&deployment.job, deployment.job_version)?;
    let waits_for_disks = job.group(group).and_then(longest_wait_for_disk).is_some();
    let needs_verdicts = !only_scales(state, deployment);
    let is_awaited = |alloc: &Alloc| {
        let owes_verdict = needs_verdicts && alloc.deployment == deployment.id && alloc.verdict().is_none();
        was_away(alloc) && (owes_verdict || needs_replacement(&alloc.job, job, group))
    };
    let mut retention = Retention::new(state);
    let last_wait = |alloc: &Arc<Alloc>| {
        let for_handover = if !waits_for_disks {
            None
        } else if alloc.is_terminal() {
            state.end_of_wait_for_disk(alloc).filter(|_| retention.disk(alloc).is_some())
        } else {
            last_wait_as_heir(state, now, deployment, alloc)
        };
        let for_return = is_awaited(alloc).then(|| last_wait_for_return(state, now, alloc)).flatten();
        for_handover.map(|time| time.min(now)).max(for_return)
    };
    state
        .allocs_of_job(&deployment.job)
        .filter(|alloc| *alloc.group == *group && alloc.sticky_disk().is_some())
        .filter_map(last_wait)
        .max()
}

/// An heir may be waiting for its disk, or be away with it, until it runs. From then on, its `healthy_deadline` applies.
fn last_wait_as_heir(
    state: &State,
    now: Timestamp,
    deployment: &Deployment,
    heir: &Alloc,
) -> Option<Timestamp> {
    let is_on_trial =
        heir.deployment == deployment.id && !heir.previous.is_none() && heir.verdict().is_none();
    let waits = heir.client == ClientStatus::Pending || is_unreplaced(state, heir);
    is_on_trial.then_some(if waits { now } else { heir.modify_time })
}

/// The wait for an allocation that was unknown, and that a deployment has to replace or to hear from.
fn last_wait_for_return(state: &State, now: Timestamp, holder: &Alloc) -> Option<Timestamp> {
    if holder.is_terminal() {
        Some(holder.modify_time)
    } else if is_unreplaced(state, holder) {
        Some(now)
    } else {
        state.node(holder.node).map(|node| node.status_updated_at)
    }
}

/// Returns the allocations with the earlier disks to which `auto_revert` would take the instances of `job`, or is taking them.
pub(crate) fn earlier_holders_of_revert(state: &State, job: &Job, stable: &Job) -> Vec<Arc<Alloc>> {
    earlier_holders(state, if is_auto_revert(state, job) { job } else { stable })
}
