//! Under contention, only far less important work is evicted, and no job takes quota that is held for one ahead (`help queue`).

use model::{Alloc, Job};
use state::{Change, Command};

use super::Verdict;
use crate::combined::servers::{Commit, Decision};
use crate::combined::setup::QUOTA_MHZ;

/// The difference in priority from which a job may evict another.
const GAP: i64 = 10;

pub(super) fn check_victims(Decision { state, outcome, .. }: &Decision) -> Verdict {
    let Some(job) = state.job(&outcome.plan.job) else { return Ok(()) };
    let mut victims = outcome.plan.preemptions.iter().filter_map(|preemption| state.alloc(preemption.id));
    match victims.find(|victim| victim.job.priority + GAP > job.priority) {
        Some(victim) => Err(format!(
            "{} of priority {} evicts {} of {}",
            job.id,
            job.priority,
            victim.name(),
            victim.job.priority
        )),
        None => Ok(()),
    }
}

pub(super) fn check_quota_order(commit: &Commit) -> Verdict {
    let Commit { before, after, command: Command::ApplyPlans(_), .. } = commit else { return Ok(()) };
    let lasting =
        before.quota_holds().filter(|held| after.quota_holds().any(|later| later.hold == held.hold));
    for held in lasting {
        let mut started = commit.applied.changes.iter().filter_map(|change| match change {
            Change::Alloc { alloc, .. } if alloc.create_index == after.index => Some(alloc),
            _ => None,
        });
        let Some(passer) = started.find(|alloc| is_behind(alloc, held.job)) else { continue };

        // What is stopped gives its quota to its replacement at once.
        let wanted = before.allocs().filter(|alloc| {
            !alloc.is_terminal() && after.alloc(alloc.id).is_some_and(|alloc| !alloc.is_terminal())
        });
        let used: i64 = wanted.chain([passer]).map(|alloc| cpu_of(alloc)).sum();
        if used + held.wanted.cpu_mhz.cast_signed() > QUOTA_MHZ {
            return Err(format!("{} takes quota that is held for {}", passer.name(), held.job.id));
        }
    }
    Ok(())
}

/// Services that are up pass a hold, so only batch work is judged.
fn is_behind(alloc: &Alloc, holder: &Job) -> bool {
    let job = &alloc.job;
    job.kind().is_batch() && (job.priority, holder.job_modify_index) < (holder.priority, job.job_modify_index)
}

fn cpu_of(alloc: &Alloc) -> i64 {
    alloc.job.task_groups[0]
        .tasks
        .iter()
        .flat_map(|task| &task.resources)
        .map(|resources| resources.cpu)
        .sum()
}
