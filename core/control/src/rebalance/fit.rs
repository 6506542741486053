//! The goal `fit`: clears, for each allocation that a job lacks, the node that takes the fewest moves.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, Eval, Job, NodeId};
use scheduler::{Clearing, Destination, Opening};

use super::draft::Draft;
use super::pack::tightness;

/// The nodes that are tried for one allocation.
const MAX_TRIES: usize = 64;

/// Makes room for as many of the allocations that a blocked evaluation lacks as it can. A gang gets its `min`, or nothing.
pub(super) fn search(draft: &mut Draft<'_>, job: &Arc<Job>, blocked: &Eval, go_on: &dyn Fn() -> bool) {
    draft.release_hold(blocked);
    let start = draft.mark();
    let vacated = retire_old_members(draft, job, blocked);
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
            let clearing = Clearing { job, group, index, now: draft.now };
            // An earlier move may have gone to the only node that can be cleared next.
            if !make_room(draft, clearing, &vacated, Draft::is_untouched)
                && !make_room(draft, clearing, &vacated, Draft::may_move)
            {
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

/// Ends the members of gangs whose update waits, and returns their nodes. The new version can have their room, but no move can.
fn retire_old_members(draft: &mut Draft<'_>, job: &Job, blocked: &Eval) -> BTreeSet<NodeId> {
    let waits = |alloc: &Alloc| {
        job.gang_of(&alloc.group).is_some_and(|gang| blocked.failed.keys().any(|group| gang.contains(group)))
    };
    let live = draft.state.allocs_of_job(&job.key()).filter(|alloc| !alloc.is_terminal());
    let old: Vec<_> =
        live.filter(|alloc| alloc.job.version != job.version && waits(alloc)).cloned().collect();

    old.iter().for_each(|alloc| draft.end(alloc));
    old.iter().map(|alloc| alloc.node).collect()
}

/// Clears a node for one allocation and puts it there, so that the next does not count on that room.
fn make_room<'a>(
    draft: &mut Draft<'a>,
    clearing: Clearing<'_>,
    vacated: &BTreeSet<NodeId>,
    may_leave: fn(&Draft<'a>, &Alloc) -> bool,
) -> bool {
    let openings = clearing.openings(&draft.state, |alloc| may_leave(draft, alloc));
    for Opening { node, leaving } in openings.into_iter().take(MAX_TRIES) {
        let mark = draft.mark();
        // A node that does not suit a group as well is taken only where there is no other.
        let rate = |to: &Destination| {
            (!vacated.contains(&to.node)).then(|| tightness(to) + f64::from(u8::from(to.gain.is_harmless())))
        };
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
