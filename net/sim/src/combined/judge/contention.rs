//! Under contention, only far less important work is evicted, nothing starts in its room before it has ended, and no job takes quota
//! that is held for one ahead, the quota of a failed instance, or its room beside its disk (`help queue`).

use model::{Alloc, AllocId, ClientStatus, DeploymentStatus, DesiredStatus, Job, JobKind, TaskGroup};
use state::columns::Room;
use state::{Change, Command, State};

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

/// Only batch work is judged that has no data of its own and could not evict the instance.
pub(super) fn check_room_of_failed(commit: &Commit) -> Verdict {
    let Commit { before, after, command: Command::ApplyPlans(_), .. } = commit else { return Ok(()) };
    let started = commit.applied.changes.iter().filter_map(|change| match change {
        Change::Alloc { alloc, .. } if alloc.create_index == after.index => Some(alloc),
        _ => None,
    });
    let is_plain = |alloc: &Alloc| {
        alloc.job.kind().is_batch() && !alloc.task_group().is_some_and(TaskGroup::may_have_home)
    };
    for passer in started.filter(|alloc| is_plain(alloc)) {
        let failed = before.allocs_on_node(passer.node).find(|alloc| {
            passer.job.priority - alloc.job.priority < GAP
                && alloc.job.task_groups[0].has_fixed_disk()
                && [before, after].iter().all(|state| awaits_reschedule(state, alloc.id))
        });
        let Some((failed, node)) = failed.zip(after.node(passer.node)) else { continue };

        // What the plan evicts was not free.
        let mut there = after.allocs_on_node(node.id);
        let evicts =
            there.any(|alloc| alloc.desired.is_terminal() && alloc.alloc_modify_index == after.index);
        let wanted = after.allocs_on_node(node.id).filter(|alloc| !alloc.is_terminal()).chain([failed]);
        let used = wanted.fold(Room::default(), |sum, alloc| sum.plus(&Room::of_alloc(alloc)));
        if used.cpu_mhz > Room::of_node(node).cpu_mhz && !evicts {
            return Err(format!("{} takes the room of {}, which has failed", passer.name(), failed.name()));
        }
    }
    Ok(())
}

/// Only batch jobs of which nothing runs are judged, since those have no quota to take back.
pub(super) fn check_quota_of_failed(commit: &Commit) -> Verdict {
    let Commit { before, after, command: Command::ApplyPlans(_), .. } = commit else { return Ok(()) };
    let passer = commit.applied.changes.iter().find_map(|change| match change {
        Change::Alloc { alloc, .. } if alloc.create_index == after.index => Some(alloc).filter(|alloc| {
            alloc.job.kind().is_batch()
                && after.quota_of(&alloc.job.namespace).is_some()
                && before.allocs_of_job(&alloc.job_key()).all(|other| other.is_terminal())
        }),
        _ => None,
    });
    let Some(passer) = passer else { return Ok(()) };
    let failed =
        before.allocs().find(|alloc| [before, after].iter().all(|state| awaits_reschedule(state, alloc.id)));
    let Some(failed) = failed else { return Ok(()) };

    // Other plans of the entry may pass, and what is evicted gives its quota at once.
    let wanted = after
        .allocs()
        .filter(|alloc| !alloc.is_terminal() && (alloc.create_index < after.index || alloc.id == passer.id));
    let evicts =
        after.allocs().any(|alloc| alloc.desired.is_terminal() && alloc.alloc_modify_index == after.index);
    if wanted.chain([failed]).map(|alloc| cpu_of(alloc)).sum::<i64>() > QUOTA_MHZ && !evicts {
        return Err(format!("{} takes the quota of {}, which has failed", passer.name(), failed.name()));
    }
    Ok(())
}

/// Whether an allocation is the last of a service's instance with no data or a disk that cannot move, has failed, and is always rescheduled.
fn awaits_reschedule(state: &State, id: AllocId) -> bool {
    let Some(alloc) = state.alloc(id).filter(|alloc| alloc.job.kind() == JobKind::Service) else {
        return false;
    };
    let key = alloc.job_key();
    let group = &alloc.job.task_groups[0];
    let is_current =
        |job: &Job| (job.create_index, job.version) == (alloc.job.create_index, alloc.job.version);
    let is_rival = |other: &Alloc| {
        other.id != id
            && other.index == alloc.index
            && (other.create_index > alloc.create_index || !other.is_terminal())
    };
    let is_plain_instance = || {
        !group.may_have_home()
            && alloc.next.is_none()
            && i64::from(alloc.index) < group.count
            && state.deployment(alloc.deployment).is_none_or(|own| own.status != DeploymentStatus::Failed)
    };
    (alloc.client, alloc.desired) == (ClientStatus::Failed, DesiredStatus::Run)
        && (group.has_fixed_disk() || is_plain_instance())
        && group.gang.is_none()
        && group.reschedule.as_ref().is_some_and(|policy| policy.unlimited)
        && !alloc.is_canary()
        && state.now.since(alloc.modify_time) < state.config.queue().hold_limit
        && state.job(&key).is_some_and(|job| is_current(job) && !job.stop)
        && !state.allocs_of_job(&key).any(|other| is_rival(other))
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
