//! The version of a system job that a vacant node gets while the newest one has failed or awaits promotion.

use std::sync::Arc;

use model::{Alloc, Deployment, DeploymentStatus, Job, needs_replacement};
use state::State;

use super::system_diff::Slot;
use crate::feasible::{GroupFilter, in_scope};

/// Returns the stable version to place instead of `job`, whose deployment is `rollout`. It does not apply to canaries.
pub(super) fn stable_fallback<'a>(
    state: &'a State,
    job: &Job,
    rollout: &Deployment,
    (node, name, _): &Slot,
) -> Option<&'a Arc<Job>> {
    let progress = rollout.groups.get(name)?;
    let awaits_promotion = progress.desired_canaries > 0 && !progress.promoted;
    if rollout.status != DeploymentStatus::Failed && !awaits_promotion {
        return None;
    }

    // What somebody has stopped does not come back.
    let key = job.key();
    let version =
        state.job_versions(&key).rev().take_while(|kept| !kept.stop).find(|kept| kept.stable)?.version;
    let stable = state.job_version(&key, version)?;
    let (group, node) = (job.group(name)?, state.node(*node)?);
    if stable.group(name).is_none() || !in_scope(stable, node) {
        return None;
    }

    // The next evaluation would update it in place, or stop it.
    if !needs_replacement(stable, job, name) || GroupFilter::new(job, group).excludes(node) {
        return None;
    }

    // An older version may not understand the data that a newer one has written.
    let is_newer =
        |alloc: &Alloc| alloc.group == *name && alloc.job.version > version && alloc.job_key() == key;
    let has_newer_data = group.is_stateful() && state.allocs_on_node(node.id).any(|alloc| is_newer(alloc));
    (!has_newer_data).then_some(stable)
}
