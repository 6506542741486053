//! A drain is complete when the processes are gone, unless its deadline has passed or its node is lost (`help production`).

use model::{Nanos, NodeEvent, NodeId, Timestamp};
use state::{Command, State};

use super::{Verdict, is_lost};
use crate::combined::host::Host;
use crate::combined::servers::Commit;

pub(super) fn check(commit: &Commit, hosts: &[Host]) -> Verdict {
    // An operator's request has a note.
    let Command::SetNodeDrain { id, drain: None, note: None, .. } = commit.command else { return Ok(()) };
    let (state, now) = (&commit.before, commit.after.now);
    if is_overdue(state, now, id) || is_lost(state, id) {
        return Ok(());
    }

    let running = hosts.iter().filter(|host| host.node.id == id).flat_map(|host| host.running(commit.at));
    let mut left = running.filter_map(|(alloc, _)| state.alloc(alloc));
    match left.find(|alloc| !alloc.job.kind().is_system() && !alloc.client_terminal()) {
        Some(alloc) => Err(format!("drain ends early: {} still runs on {}", alloc.name(), alloc.node_name)),
        None => Ok(()),
    }
}

/// Whether a node's drain may stop everything at once. One that has only just been changed may still act on its old deadline.
pub(super) fn is_overdue(state: &State, now: Timestamp, node: NodeId) -> bool {
    let Some(node) = state.node(node) else { return true };
    node.drain.as_ref().is_none_or(|drain| {
        let is_change = |(before, event): (&NodeEvent, &NodeEvent)| {
            // Of two requests that overlap, neither has seen the other, so both say "set".
            let sets_again = before.message.ends_with("strategy set") && event.message == before.message;
            let has_changed =
                sets_again || event.message.ends_with("updated") || event.message.ends_with("disabled");
            has_changed && now.since(event.time) <= Nanos::from_secs(3)
        };
        drain.deadline < Nanos::ZERO
            || (drain.deadline > Nanos::ZERO && drain.force_deadline <= now)
            || node.events.iter().zip(node.events.iter().skip(1)).any(is_change)
    })
}
