//! Rescheduling of failed allocations: now, later or never.

use std::sync::Arc;

use model::{Alloc, ClientStatus, DesiredStatus, EvalTrigger, Nanos, Timestamp};
use state::reschedule::{ended_at, is_held_back_by, next_move};

use super::disconnect::{has_finished_itself, is_unreplaced};
use super::scope::Scope;
use super::taint::gets_replacement;

/// A move that is due within this time is made now.
const SOON: Nanos = Nanos::from_secs(1);

/// Allocations by what rescheduling does with them.
#[derive(Debug, Clone, Default)]
pub(super) struct Sorted {
    pub(super) stay: Vec<Arc<Alloc>>,
    pub(super) now: Vec<Arc<Alloc>>,
    /// Also among those that stay.
    pub(super) later: Vec<(Timestamp, Arc<Alloc>)>,
}

/// The classification of an allocation before its delay is considered.
enum First {
    Stay,
    Ignore,
    Candidate,
}

/// Sorts allocations by what rescheduling does with them.
pub(super) fn sort(scope: &Scope<'_>, allocs: Vec<Arc<Alloc>>) -> Sorted {
    let mut sorted = Sorted::default();
    for alloc in allocs {
        if alloc.is_terminal() && !alloc.next.is_none() && !has_finished_itself(scope, &alloc) {
            continue;
        }
        match if scope.batch { first_of_batch(scope, &alloc) } else { first_of_service(scope, &alloc) } {
            First::Ignore => {}
            First::Stay => sorted.stay.push(alloc),
            First::Candidate => {
                let failed = ended_at(&alloc);
                decide(scope, &mut sorted, alloc, failed);
            }
        }
    }
    sorted
}

/// Sorts allocations whose client went away now.
pub(super) fn sort_disconnecting(scope: &Scope<'_>, allocs: Vec<Arc<Alloc>>) -> Sorted {
    let mut sorted = Sorted::default();
    for alloc in allocs {
        decide(scope, &mut sorted, alloc, scope.now);
    }
    sorted
}

fn first_of_batch(scope: &Scope<'_>, alloc: &Alloc) -> First {
    let transition = alloc.transition();
    if transition.migrate_disable_placement == Some(true) || alloc.expired_before_eviction() {
        return First::Stay;
    }
    if transition.should_reschedule() {
        return First::Candidate;
    }
    match alloc.desired {
        DesiredStatus::Stop if alloc.ran_successfully() => First::Stay,
        DesiredStatus::Stop if last_attempt_failed(alloc) => First::Candidate,
        DesiredStatus::Stop | DesiredStatus::Evict => First::Ignore,
        DesiredStatus::Run if alloc.client == ClientStatus::Failed || awaits_replacement(scope, alloc) => {
            First::Candidate
        }
        DesiredStatus::Run => First::Stay,
    }
}

fn first_of_service(scope: &Scope<'_>, alloc: &Alloc) -> First {
    match alloc.desired {
        DesiredStatus::Stop | DesiredStatus::Evict if last_attempt_failed(alloc) => return First::Candidate,
        DesiredStatus::Stop | DesiredStatus::Evict => return First::Ignore,
        DesiredStatus::Run => {}
    }
    match alloc.client {
        ClientStatus::Complete | ClientStatus::Lost => First::Ignore,
        ClientStatus::Failed => First::Candidate,
        ClientStatus::Unknown if awaits_replacement(scope, alloc) => First::Candidate,
        ClientStatus::Unknown if !gets_replacement(alloc) => First::Stay,
        ClientStatus::Pending | ClientStatus::Running | ClientStatus::Unknown => {
            // One that runs on though it is unhealthy moves as long as its deployment goes on.
            let unhealthy = alloc.health.is_some_and(|health| health.healthy == Some(false));
            let moves = alloc.transition().should_reschedule() && unhealthy && is_deployed(scope, alloc);
            if moves { First::Candidate } else { First::Stay }
        }
    }
}

/// Whether its client is away, and it has yet to get the replacement that its group asks for.
fn awaits_replacement(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    is_unreplaced(scope.snapshot, alloc) && gets_replacement(alloc)
}

/// Whether the deployment of an allocation goes on.
fn is_deployed(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    let own = scope.deployment.as_ref().filter(|deployment| deployment.id == alloc.deployment);
    own.is_some_and(|deployment| deployment.status.is_active())
}

/// Whether the job's deployment keeps an allocation from being replaced.
pub(super) fn is_held_back(scope: &Scope<'_>, alloc: &Alloc) -> bool {
    scope.deployment.as_ref().is_some_and(|deployment| is_held_back_by(deployment, alloc))
}

fn last_attempt_failed(alloc: &Alloc) -> bool {
    alloc.reschedule().is_some_and(|tracker| tracker.last_failed)
}

/// Looks at the deployment, the delay and the attempts.
fn decide(scope: &Scope<'_>, sorted: &mut Sorted, alloc: Arc<Alloc>, failed: Timestamp) {
    let transition = alloc.transition();
    // A deployment decides about its own failures, but gets no report from a client that is away.
    let is_away = !alloc.is_terminal() && !alloc.is_canary();
    if is_deployed(scope, &alloc) && !transition.should_reschedule() && !is_away {
        sorted.stay.push(alloc);
        return;
    }
    if transition.force_reschedule == Some(true) {
        sorted.now.push(alloc);
        return;
    }
    let next = next_move(&alloc, failed);
    // The delay before a move that found no room has been served already.
    let due = alloc.followup_eval == scope.eval.id
        || next.at.since(scope.now) <= SOON
        || last_attempt_failed(&alloc);
    if next.eligible && due {
        sorted.now.push(alloc);
        return;
    }
    // The evaluation at the end of `lost_after` comes too late for a move.
    let followup = scope.snapshot.eval(alloc.followup_eval);
    let awaited = followup
        .is_some_and(|eval| !eval.status.is_terminal() && eval.trigger != EvalTrigger::MaxDisconnectTimeout);
    if next.eligible && !awaited {
        sorted.later.push((next.at, Arc::clone(&alloc)));
    }
    sorted.stay.push(alloc);
}
