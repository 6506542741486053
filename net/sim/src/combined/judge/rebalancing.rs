//! A rebalance moves no data that cannot follow, does what it has printed, and ends (`help rebalancing`).

use model::{Alloc, VolumeType};
use state::tables::MovePhase;
use state::{Change, Command, State};

use super::Verdict;
use crate::combined::servers::Commit;

pub(super) fn check(commit: &Commit) -> Verdict {
    let (Command::Rebalance(_), Some(rebalance)) = (&commit.command, commit.after.rebalance()) else {
        return Ok(());
    };
    for change in &commit.applied.changes {
        if let Change::Alloc { alloc, .. } = change
            && must_stay(alloc)
        {
            return Err(format!("a rebalance moves {}, which has to stay", alloc.name()));
        }
    }

    let earlier = commit.before.rebalance().filter(|earlier| earlier.create_index == rebalance.create_index);
    let phases = rebalance.phases.iter().zip(earlier.into_iter().flat_map(|earlier| &earlier.phases));
    let done = rebalance
        .moves
        .iter()
        .zip(phases)
        .filter(|(_, (now, before))| **now == MovePhase::Done && now != before);
    for (planned, _) in done {
        let mut there = commit.after.allocs_on_node(planned.to);
        let is_replacement = |alloc: &Alloc| {
            alloc.job_key() == planned.job && alloc.index == planned.index && alloc.id != planned.alloc
        };
        if commit.after.job(&planned.job).is_some() && !there.any(|alloc| is_replacement(alloc)) {
            return Err(format!(
                "the move of {} is done, but nothing is at its destination",
                planned.alloc.short()
            ));
        }
    }
    Ok(())
}

pub(super) fn check_ended(state: &State) -> Verdict {
    state
        .running_rebalance()
        .map_or(Ok(()), |rebalance| Err(format!("a rebalance does not end: {}", rebalance.description)))
}

fn must_stay(alloc: &Alloc) -> bool {
    let group = &alloc.job.task_groups[0];
    alloc.job.kind().is_system()
        || group.volumes.values().any(|volume| volume.volume_type == VolumeType::Host)
        || group.ephemeral_disk.as_ref().is_some_and(|disk| disk.sticky && !disk.migrate)
}
