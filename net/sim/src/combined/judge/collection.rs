//! Garbage collection ends no wait for a sticky disk (`help storage`, "Ephemeral disks"), or for a client's own stop.

use model::Alloc;
use state::Command;
use state::storage::Retention;

use super::Verdict;
use super::cut_off::may_run;
use crate::combined::servers::Commit;

pub(super) fn check(commit: &Commit) -> Verdict {
    let Command::Gc(batch) = &commit.command else { return Ok(()) };
    let state = &commit.before;
    // A purge of the job ends the wait.
    let has_job = |alloc: &Alloc| {
        state.job(&alloc.job_key()).is_some_and(|job| job.create_index == alloc.job.create_index)
    };
    let mut records = batch.allocs.iter().filter_map(|id| state.alloc(*id)).filter(|alloc| has_job(alloc));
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
