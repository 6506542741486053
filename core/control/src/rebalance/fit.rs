//! The goal `fit`: clears, for each allocation that a job lacks, the node that takes the fewest moves.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Eval, Job};
use scheduler::{Clearing, Destination, Opening};

use super::draft::Draft;
use super::pack::tightness;

/// The nodes that are tried for one allocation.
const MAX_TRIES: usize = 64;

/// Makes room for as many of the allocations that a blocked evaluation lacks as it can. A gang gets its `min`, or nothing.
pub(super) fn search(draft: &mut Draft<'_>, job: &Arc<Job>, blocked: &Eval, go_on: &dyn Fn() -> bool) {
    let start = draft.mark();
    for (group, task_group) in job.task_groups.iter().enumerate() {
        let Some(failed) = blocked.failed.get(task_group.name.as_str()) else { continue };
        let placed = draft.state.allocs_of_job(&job.key()).filter(|alloc| {
            *alloc.group == task_group.name
                && alloc.job.version == job.version
                && !alloc.desired.is_terminal()
        });
        let taken: BTreeSet<u32> = placed.map(|alloc| alloc.index).collect();

        let missing =
            (0..u32::MAX).filter(|index| !taken.contains(index)).take(failed.coalesced_failures as usize + 1);
        for index in missing.take_while(|_| go_on()) {
            if !make_room(draft, Clearing { job, group, index, now: draft.now }) {
                break;
            }
        }
    }

    let has_short_gang = blocked.failed.keys().filter_map(|group| job.gang_of(group)).any(|gang| {
        let members = draft
            .state
            .allocs_of_job(&job.key())
            .filter(|alloc| !alloc.is_terminal() && gang.contains(&alloc.group));
        members.count() < gang.min() as usize
    });
    if has_short_gang {
        draft.go_back(start);
    }
}

/// Clears a node for one allocation and puts it there, so that the next does not count on that room.
fn make_room(draft: &mut Draft<'_>, clearing: Clearing<'_>) -> bool {
    let openings = clearing.openings(&draft.state, |alloc| draft.is_untouched(alloc));
    for Opening { node, leaving } in openings.into_iter().take(MAX_TRIES) {
        let mark = draft.mark();
        // A node that does not suit a group as well is taken only where there is no other.
        let rate = |to: &Destination| Some(tightness(to) + f64::from(u8::from(to.gain.is_harmless())));
        if leaving.iter().rev().all(|alloc| draft.relocate(alloc, rate))
            && let Some(alloc) = clearing.place_on(&draft.state, node)
        {
            draft.put(alloc);
            return true;
        }
        draft.go_back(mark);
    }
    false
}
