//! The hold of a job that goes on waiting: whether it has one after an evaluation, and for which allocations.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{ClientStatus, EvalStatus, HeldRoom, Hold, Job, Nanos, Plan, QueueRole};

use super::writer::gang_request;
use crate::cluster::Cluster;
use crate::gang::{GangRequest, Member};
use crate::growth::is_larger;
use crate::hold_plan::plan_hold;
use crate::place::{Placer, Request};
use crate::plan_builder::PlanBuilder;
use crate::reconcile::{
    Followups, GangRun, GroupOutcome, PendingPlacement, Scope, departed, fallback_version,
};

/// Most allocations of a batch job that room is held for, unless they are a gang. The others follow as those start.
const MAX_BATCH_ALLOCS: usize = 32;
/// Most gangs and groups of one job that are tried for a hold: each takes a look at all nodes.
const MAX_REQUESTS: usize = 64;
/// The longest reschedule delay for which a gang keeps its room idle.
const MAX_DELAY: Nanos = Nanos::from_mins(2);

/// Returns the hold that the job has once the plan is committed.
pub(super) fn next_hold(
    scope: &Scope<'_>,
    builder: &PlanBuilder<'_>,
    outcomes: &[GroupOutcome],
) -> Option<Arc<Hold>> {
    let Scope { snapshot, eval, job, now, .. } = *scope;
    let config = snapshot.config.queue();
    // A job that has got something begins anew, with its next try.
    let has_progressed = !builder.plan.placements.is_empty();
    if !config.holds || builder.failed.is_empty() || has_progressed || !builder.awaited_quota().is_empty() {
        return None;
    }

    let blocked = snapshot.open_evals_of_job(&eval.job).filter(|eval| eval.status == EvalStatus::Blocked);
    let earlier = blocked.filter_map(|eval| eval.hold.as_ref()).find(|hold| {
        hold.job_modify_index == job.job_modify_index && now < hold.renewable(config.hold_limit)
    });
    if let Some(hold) = earlier.filter(|hold| hold.nodes.is_empty() || now >= hold.expires(config.hold_limit))
    {
        return Some(Arc::new(Hold { nodes: Vec::new(), latest_start: None, ..Hold::clone(hold) }));
    }
    if eval.role != Some(QueueRole::Head) {
        // Only an evaluation from the queue can have lost its place at the head.
        return earlier.filter(|_| eval.status != EvalStatus::Blocked).cloned();
    }

    let mut placer = Placer::new(snapshot, Cluster::new(snapshot, job), job, eval, 0);
    placer.set_preemption(false);
    placer.respect_holds(job, now);
    let planned = wanted(scope, builder, outcomes)
        .find_map(|request| plan_hold(&mut placer.clone(), &request, earlier.map(AsRef::as_ref)))?;
    Some(Arc::new(Hold {
        since: earlier.map_or(now, |hold| hold.since),
        job_modify_index: job.job_modify_index,
        ..planned
    }))
}

/// Holds the room that instances wait for on the nodes with their data, until an evaluation looks again. That wait can end without
/// any room becoming free, as when the node fails.
pub(super) fn hold_homes(
    scope: &Scope<'_>,
    plan: &Plan,
    awaited: Vec<HeldRoom>,
    followups: &mut Followups<'_>,
) {
    const CAUSE: &str = "room on the node with its data";

    let Scope { snapshot, eval, job, now, .. } = *scope;
    let in_force = || snapshot.data_hold(&eval.job);
    // An evaluation that yields has looked at no node.
    let carried = (eval.role == Some(QueueRole::Yield)).then(in_force).flatten();
    let nodes = carried.map_or(awaited, |(_, held)| held.nodes.clone());
    if nodes.is_empty() {
        return;
    }
    let polls = || snapshot.open_evals_of_job(&eval.job).filter(|open| open.is_poll());
    let is_current = |hold: &&Arc<Hold>| hold.job_modify_index == job.job_modify_index;
    let since = polls().filter_map(|poll| poll.hold.as_ref().filter(is_current)).map(|hold| hold.since).min();
    let hold = Hold {
        since: since.unwrap_or(now),
        job_modify_index: job.job_modify_index,
        latest_start: None,
        nodes,
    };

    // A placement ends the hold of an earlier poll.
    let is_held = plan.placements.is_empty()
        && in_force()
            .is_some_and(|(poll, held)| poll.id != eval.id && poll.wait_until > now && **held == hold);
    if now >= hold.expires(snapshot.config.queue().hold_limit) {
        followups.wait_for(snapshot, now, CAUSE);
        // It holds nothing, and tells the next poll since when.
        if let Some(poll) = followups.created.iter_mut().find(|eval| eval.is_poll()) {
            poll.hold = Some(Arc::new(Hold { nodes: Vec::new(), ..hold }));
        }
    } else if is_held {
        followups.wait_for(snapshot, now, CAUSE);
    } else {
        followups.poll(now, CAUSE).hold = Some(Arc::new(hold));
    }
}

/// Gives each evaluation that will restart a failed gang a hold on the room of its members.
pub(super) fn hold_through_delays(
    scope: &Scope<'_>,
    outcomes: &[GroupOutcome],
    followups: &mut Followups<'_>,
) {
    let Scope { snapshot, job, now, .. } = *scope;
    let notes = outcomes.iter().flat_map(|outcome| &outcome.notes).filter(|_| snapshot.config.queue().holds);
    for note in notes.filter(|note| note.alloc.client == ClientStatus::Failed) {
        let Some(gang) = note.alloc.gang() else { continue };
        let restart = followups.created.iter_mut().find(|eval| eval.id == note.followup);
        let Some(restart) = restart.filter(|eval| eval.wait_until.since(now) <= MAX_DELAY) else { continue };

        let mut rooms = BTreeMap::new();
        for member in GangRun::of(snapshot, job, gang).members() {
            let room = rooms.entry(member.node).or_insert_with(|| HeldRoom::empty(member.node));
            member.task_group().into_iter().for_each(|group| room.add(group, &member.assigned));
            room.awaited.push(member.id);
        }
        restart.hold = Some(Arc::new(Hold {
            since: now,
            job_modify_index: job.job_modify_index,
            latest_start: Some(restart.wait_until),
            nodes: rooms.into_values().collect(),
        }));
    }
}

/// Returns the missing allocations of each gang or group that waits. The first that can ever start gets the hold.
pub(super) fn wanted<'a>(
    scope: &Scope<'a>,
    builder: &PlanBuilder<'_>,
    outcomes: &'a [GroupOutcome],
) -> impl Iterator<Item = GangRequest<'a>> {
    let waiting = outcomes
        .iter()
        .filter(move |outcome| outcome.gang.is_some() || builder.failed.contains_key(&outcome.group));
    waiting.take(MAX_REQUESTS).flat_map(move |outcome| missing(scope, &builder.plan, outcome))
}

fn missing<'a>(scope: &Scope<'a>, plan: &Plan, outcome: &'a GroupOutcome) -> Vec<GangRequest<'a>> {
    if let Some(start) = &outcome.gang {
        // A service that is down needs room for the version that is known to fit.
        let mut gang = gang_request(scope.snapshot, start.fallback.as_ref().unwrap_or(start));
        gang.members.truncate(gang.required);
        return vec![gang];
    }

    let Some(first) = outcome.place.first() else { return Vec::from_iter(next_update(scope, outcome)) };
    let is_down = plan.placements.iter().all(|run| run.group != outcome.group);
    let versions = if is_down { versions_to_start(scope, outcome, first) } else { vec![&first.job] };
    let request = |job: &'a Arc<Job>| {
        let group = job.group_position(&outcome.group)?;
        let most = if scope.batch { MAX_BATCH_ALLOCS } else { usize::MAX };
        let member = |index| Member { group, request: Request { index, ..Request::default() } };
        let members: Vec<Member> = outcome.place.iter().take(most).map(|place| member(place.index)).collect();

        // Batch work can run one allocation after another, whereas a service needs room for all.
        let required = if scope.batch { 1 } else { members.len() };
        Some(GangRequest { job, members, required, replaced: Vec::new(), beside: None })
    };
    versions.into_iter().filter_map(request).collect()
}

/// Returns the versions for which an instance that is down asks for room, in order. The one that it falls back to suffices if it needs less.
fn versions_to_start<'a>(
    scope: &Scope<'a>,
    outcome: &GroupOutcome,
    place: &'a PendingPlacement,
) -> Vec<&'a Arc<Job>> {
    let may_fall_back = !scope.batch && !place.canary && place.job.version > 0;
    let left = || departed(scope.snapshot, scope.job, &outcome.group).remove(&place.index);
    let last = may_fall_back.then(|| place.previous.as_ref().or_else(left)).flatten();
    match last.and_then(|last| Some((last, fallback_version(scope.snapshot, &place.job, last)?))) {
        Some((last, stable)) if is_larger(&place.job, last) => vec![stable],
        Some((_, stable)) => vec![&place.job, stable],
        None => vec![&place.job],
    }
}

/// Returns the next replacement in the rollout of a service. It counts on the room of its predecessor.
fn next_update<'a>(scope: &Scope<'a>, outcome: &'a GroupOutcome) -> Option<GangRequest<'a>> {
    let (index, old) = outcome.destructive.first().filter(|_| !scope.batch)?;
    let (job, request) = (scope.job, Request { index: *index, ..Request::default() });
    let members = vec![Member { group: job.group_position(&outcome.group)?, request }];
    Some(GangRequest { job, members, required: 1, replaced: vec![old], beside: None })
}
