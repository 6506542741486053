//! The verdicts that a deployment has, and those that it waits for or does without.

use model::{Alloc, Deployment, JobKind, Timestamp};
use state::State;
use state::availability::differs_only_in_counts;

use super::cut_off::{is_continued_by, last_wait_for_own_stop};
use super::disconnect::is_unreplaced;
use super::sticky::last_wait_for_disk;

/// Returns how many instances of a service cannot report because their clients are away, and need not: only counts have changed since
/// the last stable version.
#[must_use]
pub fn excused_instances(state: &State, deployment: &Deployment, group: &str) -> u32 {
    let counts = state.job_summary(&deployment.job).and_then(|summary| summary.groups.get(group));
    if counts.is_none_or(|counts| counts.unknown == 0) || !only_scales(state, deployment) {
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

/// Returns the last time at which a group of a deployment had to wait for a silent client: for a sticky disk, or for it to stop an allocation.
#[must_use]
pub fn last_wait_for_client(
    state: &State,
    now: Timestamp,
    deployment: &Deployment,
    group: &str,
) -> Option<Timestamp> {
    let job = state.job(&deployment.job)?;
    let allocs = state.allocs_of_job(&deployment.job).filter(|alloc| is_continued_by(alloc, job, group));
    let for_stop = allocs.filter_map(|alloc| last_wait_for_own_stop(state, now, alloc)).max();
    for_stop.max(last_wait_for_disk(state, now, deployment, group))
}

/// Whether a deployment is that of a service in which only counts have changed since the last stable version.
pub(super) fn only_scales(state: &State, deployment: &Deployment) -> bool {
    state.job_version(&deployment.job, deployment.job_version).is_some_and(|job| {
        job.kind() == JobKind::Service
            && state
                .last_stable(&job.key(), job.version)
                .is_some_and(|stable| differs_only_in_counts(job, stable))
    })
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
