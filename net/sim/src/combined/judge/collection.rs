//! Garbage collection ends no wait for a sticky disk (`help storage`, "Ephemeral disks"), or for a client's own stop.

use state::Command;
use state::storage::Retention;

use super::Verdict;
use super::cut_off::may_run;
use crate::combined::servers::Commit;

pub(super) fn check(commit: &Commit) -> Verdict {
    let Command::Gc(batch) = &commit.command else { return Ok(()) };
    let state = &commit.before;
    let mut records = batch.allocs.iter().filter_map(|id| state.alloc(*id));
    if let Some(alloc) = records.find(|alloc| may_run(state, commit.at, alloc)) {
        return Err(format!("two writers: {} is collected while its silent client may run it", alloc.name()));
    }

    let mut retention = Retention::new(state);
    let mut allocs = batch.nodes.iter().flat_map(|node| state.allocs_on_node(*node));
    match allocs.find(|alloc| state.awaits_disk_of(commit.at, alloc) && retention.disk(alloc).is_some()) {
        Some(alloc) => Err(format!("loss: the node with the awaited disk of {} is collected", alloc.name())),
        None => Ok(()),
    }
}
