//! Effects of a node's status on its allocations.

use model::{Alloc, ClientStatus, DesiredStatus, JobKind, Nanos, NodeStatus, TaskGroup, Timestamp};
use state::State;
use state::availability::was_unknown;
use state::storage::longest_wait_for_disk;

/// The state of an allocation's node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Taint {
    /// It works; it may be draining.
    Fine,
    /// It is silent, and may come back before its grace is over.
    Awaited,
    /// The servers do not know it any more.
    Gone,
    Down,
    Disconnected,
}

/// The state of the node of an allocation.
pub(crate) fn taint(snapshot: &State, alloc: &Alloc) -> Taint {
    let Some(node) = snapshot.node(alloc.node) else { return Taint::Gone };
    match node.status {
        NodeStatus::Down => Taint::Down,
        NodeStatus::Disconnected if node.awaited => Taint::Awaited,
        NodeStatus::Disconnected => Taint::Disconnected,
        NodeStatus::Init | NodeStatus::Ready => Taint::Fine,
    }
}

/// The classification of an allocation by its own state and its node's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Class {
    Untainted,
    Migrate,
    Lost,
    Disconnecting,
    Reconnecting,
    Ignore,
}

/// Returns the group whose `lost_after` and `reconcile` apply to an allocation: that of the job's present version if it has such rules,
/// since one that is away may not get the update.
pub(super) fn ruling_group<'a>(snapshot: &'a State, alloc: &'a Alloc) -> Option<&'a TaskGroup> {
    let job = snapshot.job(&alloc.job_key()).filter(|job| job.create_index == alloc.job.create_index);
    let present = job.and_then(|job| job.group(&alloc.group));
    if present.and_then(TaskGroup::lost_after).is_some() { present } else { alloc.task_group() }
}

/// Returns how long an allocation stays unknown.
pub(crate) fn present_lost_after(snapshot: &State, alloc: &Alloc) -> Option<Nanos> {
    ruling_group(snapshot, alloc)?.lost_after()
}

/// Whether an allocation is replaced while its client is disconnected; by default it is. One that is stopping after a failure is not
/// if its group waits for its disk: it would lose to any replacement, and that has an empty one.
pub(super) fn gets_replacement(alloc: &Alloc) -> bool {
    let Some(group) = alloc.task_group() else { return true };
    let holds_disk = alloc.job.kind() == JobKind::Service
        && group.sticky_disk().is_some()
        && longest_wait_for_disk(group).is_some();
    let is_allowed = group.disconnect.as_ref().and_then(|disconnect| disconnect.replace).unwrap_or(true);
    is_allowed && !(holds_disk && alloc.tasks.values().any(|task| task.failed))
}

/// Whether the servers give up waiting for an allocation to stop. Its node may stay disconnected for hours, for the sake of other jobs.
pub(crate) fn is_given_up(snapshot: &State, alloc: &Alloc) -> bool {
    match taint(snapshot, alloc) {
        Taint::Gone | Taint::Down => true,
        Taint::Disconnected => alloc.client != ClientStatus::Unknown,
        Taint::Fine | Taint::Awaited => false,
    }
}

/// Whether it is known to have run. It is `pending` again while its tasks are between two starts.
pub(crate) fn has_started(alloc: &Alloc) -> bool {
    alloc.client != ClientStatus::Pending || has_started_task(alloc)
}

/// Whether its client has reported the start of a task. Its status does not tell that once it is lost.
fn has_started_task(alloc: &Alloc) -> bool {
    alloc.tasks.values().any(|task| !task.started_at.is_never())
}

/// The class of an allocation; the first rule that matches decides.
pub(super) fn classify(snapshot: &State, alloc: &Alloc, now: Timestamp) -> Class {
    let taint = taint(snapshot, alloc);
    let marked = was_unknown(alloc);
    let may_reconnect = matches!(alloc.client, ClientStatus::Unknown | ClientStatus::Running | ClientStatus::Failed)
        // Its task is between two starts.
        || (alloc.client == ClientStatus::Pending && !alloc.is_terminal());
    let reconnects = may_reconnect && marked.is_some();
    let wanted = alloc.desired == DesiredStatus::Run;
    let transition = alloc.transition();
    if reconnects && wanted && alloc.client == ClientStatus::Failed {
        return Class::Reconnecting;
    }
    if !wanted
        && !reconnects
        && (transition.migrate_disable_placement == Some(true) || alloc.expired_before_eviction())
    {
        return Class::Untainted;
    }
    if alloc.is_terminal() && !reconnects {
        return match (wanted, alloc.is_canary() && transition.should_migrate()) {
            (false, _) => Class::Ignore,
            (true, true) => Class::Migrate,
            (true, false) => Class::Untainted,
        };
    }
    // Without a time of its own it is given up at once, also where it is not to be replaced.
    let span = || present_lost_after(snapshot, alloc).unwrap_or(Nanos::ZERO);
    let expired = marked.is_some_and(|state| state.time + span() <= now);
    if alloc.client == ClientStatus::Unknown && expired {
        return Class::Lost;
    }
    if reconnects && alloc.client == ClientStatus::Failed && !wanted {
        return Class::Ignore;
    }
    by_node(alloc, taint, reconnects)
}

/// The rules that depend on the node first.
fn by_node(alloc: &Alloc, taint: Taint, reconnects: bool) -> Class {
    let group = alloc.task_group();
    match taint {
        Taint::Awaited | Taint::Disconnected if alloc.client == ClientStatus::Unknown => Class::Untainted,
        // One that has yet to start may do so without its servers.
        Taint::Disconnected
            if group.and_then(TaskGroup::lost_after).is_none()
                || (gets_replacement(alloc) && !has_started(alloc)) =>
        {
            Class::Lost
        }
        Taint::Disconnected => Class::Disconnecting,
        Taint::Fine | Taint::Awaited if alloc.transition().should_migrate() => Class::Migrate,
        Taint::Fine | Taint::Awaited if reconnects => Class::Reconnecting,
        Taint::Fine | Taint::Awaited => Class::Untainted,
        Taint::Gone => Class::Lost,
        Taint::Down => match (gets_replacement(alloc), alloc.client) {
            (false, ClientStatus::Unknown) => Class::Untainted,
            (false, ClientStatus::Pending | ClientStatus::Running) => Class::Disconnecting,
            _ => Class::Lost,
        },
    }
}
