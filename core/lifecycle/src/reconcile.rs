//! Decides what a client does when its servers tell it of its allocations: what is stopped, started, changed and forgotten.
//!
//! Limits: one push at a time; what it costs follows from the push, and from all allocations here only when the push is
//! complete or asks for reports.

use std::collections::{BTreeMap, BTreeSet};

use model::link::{AllocPush, Assignment};
use model::{AllocId, Nanos};

/// A client's local state of an allocation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Local {
    /// Index at which the servers had last changed it.
    pub modify_index: u64,
    /// The stop that it was told of, and whether that one leaves delays out.
    pub stop: Option<bool>,
    /// Whether nothing of it runs any more.
    pub is_over: bool,
    /// Whether it belongs to another cluster: these servers do not list it, and have not forgotten it either.
    pub foreign: bool,
    /// Whether it waits for the end of what it replaces on another node.
    pub waits: bool,
}

/// A step of reconciliation; steps are carried out in order.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Step<'a> {
    /// Stop an allocation and delete everything of it: the servers have forgotten it.
    Forget(AllocId),
    /// Take over what the servers changed of an allocation that is here.
    Update(&'a Assignment),
    /// Take an allocation on that is not here. One that is to be stopped gets its [`Step::Stop`] next, so that the
    /// servers learn that it is over.
    Add(&'a Assignment),
    /// Stop an allocation, but keep it.
    Stop {
        /// The allocation.
        id: AllocId,
        /// Leaves shutdown delays out.
        no_shutdown_delay: bool,
    },
    /// Note that this client has reported the end of an allocation before. It precedes the [`Step::Stop`].
    EndedBefore(AllocId),
    /// Note for how long the servers still wait for the end of an allocation that is lost.
    AwaitedFor(AllocId, Nanos),
    /// Start an allocation that waited: what it replaces on another node has ended.
    GoOn(AllocId),
    /// Note that an allocation was taken for unknown until now.
    Reconnect(AllocId),
    /// Tell the servers once more how an allocation is.
    Report(AllocId),
}

/// Compares what is here with what the servers say; `local` looks at one of the allocations that are `here`.
///
/// After a complete push nothing runs here that it does not want to run, and the servers know how everything is that they
/// take for alive: whatever they presumed, or forgot, while this client was away.
#[must_use]
pub fn reconcile<'a, T>(
    here: &BTreeMap<AllocId, T>,
    local: impl Fn(&T) -> Local,
    push: &'a AllocPush,
) -> Vec<Step<'a>> {
    let mut steps: Vec<Step<'a>> = push.removed.iter().map(|id| Step::Forget(*id)).collect();
    if push.complete {
        let assigned = push.allocs.iter().map(|assignment| assignment.id);
        let present: BTreeSet<AllocId> = assigned.chain(push.ended.iter().copied()).collect();
        let absent = here.iter().filter(|(id, one)| !present.contains(id) && !local(one).foreign);
        steps.extend(absent.map(|(id, _)| Step::Forget(*id)));
    }
    let (known, mut new): (Vec<&Assignment>, Vec<&Assignment>) =
        push.allocs.iter().partition(|assignment| here.contains_key(&assignment.id));
    // What stops goes first: others may replace it.
    for assignment in known {
        let Some(local) = here.get(&assignment.id).map(&local) else { continue };
        steps.extend(end_of_wait(assignment));
        if local.modify_index != assignment.alloc_modify_index {
            // The wait binds it if either version has the key.
            steps.push(Step::Update(assignment));
            steps.extend(end_of_wait(assignment));
            steps.extend(stop(assignment, local.stop));
        }
        steps.extend((local.waits && !assignment.waits).then_some(Step::GoOn(assignment.id)));
        steps.extend((assignment.missed && !local.is_over).then_some(Step::Reconnect(assignment.id)));
    }
    let is_open = |id: &&AllocId| here.get(*id).is_some_and(|one| !local(one).is_over);
    steps.extend(push.reported_ends().iter().filter(is_open).map(|id| Step::EndedBefore(*id)));
    // Earlier servers say so of what they gave up; or this client has forgotten the end that it had reported.
    let revived =
        |id: &&AllocId| here.get(*id).map(&local).is_some_and(|local| !local.is_over && local.stop.is_none());
    steps
        .extend(push.ended.iter().filter(revived).map(|id| Step::Stop { id: *id, no_shutdown_delay: false }));
    // A client that has lost its state may find these still running, and others have to wait for them.
    new.sort_by_key(|assignment| !assignment.desired.is_terminal());
    for assignment in new {
        steps.push(Step::Add(assignment));
        steps.extend(end_of_wait(assignment));
        steps.extend(stop(assignment, None));
    }
    if push.report {
        steps.extend(here.keys().map(|id| Step::Report(*id)));
    } else if push.complete {
        let assigned = push.allocs.iter().map(|assignment| assignment.id);
        steps.extend(assigned.filter(|id| here.contains_key(id)).map(Step::Report));
    }
    steps
}

/// It comes before the stop, which could start a poststop task.
fn end_of_wait<'a>(assignment: &Assignment) -> Option<Step<'a>> {
    Some(Step::AwaitedFor(assignment.id, assignment.awaited_for?))
}

/// The stop that an assignment means, unless the allocation was `told` to stop as fast before.
fn stop<'a>(assignment: &Assignment, told: Option<bool>) -> Option<Step<'a>> {
    let hurry = assignment.no_shutdown_delay;
    let wanted = assignment.desired.is_terminal() && told.is_none_or(|told| hurry && !told);
    wanted.then_some(Step::Stop { id: assignment.id, no_shutdown_delay: hurry })
}
