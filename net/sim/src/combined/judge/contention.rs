//! Under contention, only far less important work is evicted, nothing starts in its room before it has ended, and no job takes quota
//! that is held for one ahead (`help queue`).

use model::{Alloc, ClientStatus, DesiredStatus, Job};
use state::columns::Room;
use state::{Change, Command};

use super::{Scene, Verdict};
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

/// What its own job stops may run on beside the job's other instances, so it does not count.
pub(super) fn check_room_of_victims(scene: &Scene<'_>) -> Verdict {
    for host in scene.hosts {
        let running = host.running(scene.now).filter_map(|(id, _)| scene.state.alloc(id));
        let running: Vec<_> = running
            .filter(|alloc| alloc.desired != DesiredStatus::Stop)
            .filter(|alloc| matches!(alloc.client, ClientStatus::Pending | ClientStatus::Running))
            .collect();
        let Some(victim) = running.iter().find(|alloc| alloc.desired == DesiredStatus::Evict) else {
            continue;
        };

        let used = running.iter().fold(Room::default(), |sum, alloc| sum.plus(&Room::of_alloc(alloc)));
        let has = Room::of_node(&host.node);
        if used.cpu_mhz > has.cpu_mhz || used.memory_mb > has.memory_mb {
            return Err(format!("work has started in the room of {}, which still runs", victim.name()));
        }
    }
    Ok(())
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
