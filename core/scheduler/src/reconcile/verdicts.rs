//! The verdicts that a deployment has, and those that it does without.

use model::{Alloc, ClientStatus, Deployment, Job, JobKind, Timestamp, needs_replacement};
use state::State;
use state::availability::differs_only_in_counts;

use super::deployments::last_stable;
use super::disconnect::is_unreplaced;

/// Returns how many instances of a service cannot report because their clients are away, and need not: only counts have changed since
/// the last stable version.
#[must_use]
pub fn excused_instances(state: &State, deployment: &Deployment, group: &str) -> u32 {
    let counts = state.job_summary(&deployment.job).and_then(|summary| summary.groups.get(group));
    let is_only_scaled = |job: &Job| {
        job.kind() == JobKind::Service
            && last_stable(state, job).is_some_and(|stable| differs_only_in_counts(job, stable))
    };
    if counts.is_none_or(|counts| counts.unknown == 0)
        || !state.job_version(&deployment.job, deployment.job_version).is_some_and(|job| is_only_scaled(job))
    {
        return 0;
    }

    count(state, deployment, |alloc| {
        belongs_to(deployment, group, alloc)
            && !alloc.is_terminal()
            && is_unreplaced(state, alloc)
            && alloc.was_updated_in_place()
            && alloc.verdict().is_none()
    })
}

/// Returns the last time at which a deployment had to wait for a sticky disk on a disconnected client.
#[must_use]
pub fn last_wait_for_disk(
    state: &State,
    now: Timestamp,
    deployment: &Deployment,
    group: &str,
) -> Option<Timestamp> {
    let job = state.job_version(&deployment.job, deployment.job_version)?;
    let was_away = |alloc: &Alloc| {
        alloc.rare.iter().flat_map(|rare| &rare.states).any(|mark| mark.status == ClientStatus::Unknown)
    };
    let is_passed_on =
        |alloc: &Alloc| !alloc.next.is_none() && state.unstarted_successors(alloc).next().is_none();
    let last_wait = |alloc: &Alloc| {
        if state.awaits_disk_of(now, alloc) && !is_passed_on(alloc) {
            Some(now)
        } else if !was_away(alloc) || !needs_replacement(&alloc.job, job, group) {
            None
        } else if alloc.is_terminal() {
            Some(alloc.modify_time)
        } else if is_unreplaced(state, alloc) {
            Some(now)
        } else {
            state.node(alloc.node).map(|node| node.status_updated_at)
        }
    };
    let allocs = state.allocs_of_job(&deployment.job);
    allocs
        .filter(|alloc| *alloc.group == *group && alloc.sticky_disk().is_some())
        .filter_map(|alloc| last_wait(alloc))
        .max()
}

/// Returns how many instances of a group have been healthy in a deployment. Its own count has an instance twice that was healthy, had to
/// leave its node, and is healthy again.
#[must_use]
pub fn healthy_instances(state: &State, deployment: &Deployment, group: &str) -> u32 {
    let Some(counts) = deployment.groups.get(group) else { return 0 };
    if counts.placed <= counts.desired_total {
        return counts.healthy;
    }

    let is_counted = |alloc: &Alloc| belongs_to(deployment, group, alloc) && alloc.verdict() == Some(true);
    let repeated = count(state, deployment, |alloc| {
        is_counted(alloc) && state.alloc(alloc.previous).is_some_and(|previous| is_counted(previous))
    });
    counts.healthy.saturating_sub(repeated)
}

fn count(state: &State, deployment: &Deployment, matches: impl Fn(&Alloc) -> bool) -> u32 {
    let allocs = state.allocs_of_deployment(deployment.id).filter(|alloc| matches(alloc));
    u32::try_from(allocs.count()).unwrap_or(u32::MAX)
}

fn belongs_to(deployment: &Deployment, group: &str, alloc: &Alloc) -> bool {
    alloc.deployment == deployment.id && &*alloc.group == group
}
