//! The room for a job's instances, found by adding up what runs on each node. It shares no code with the scheduler.

use std::sync::Arc;

use model::{Alloc, ClientStatus, Job, JobKind, NodeId};
use state::State;

use crate::combined::job_file::SHARED_VOLUME;
use crate::combined::setup::QUOTA_MHZ;

/// Returns the number of further instances that fit on a node once some allocations have left. Only CPU is ever short here.
pub(super) fn places(state: &State, job: &Job, node: NodeId, leaves: impl Fn(&Alloc) -> bool) -> usize {
    let Some(node) = state.node(node).filter(|node| node.is_ready()) else { return 0 };
    let there = || state.allocs_on_node(node.id).filter(|alloc| !alloc.client_terminal() && !leaves(alloc));
    let free = u64::from(node.resources.cpu_mhz).saturating_sub(there().map(|alloc| cpu(&alloc.job)).sum());
    let places = (free / cpu(job)) as usize;

    let competes =
        |job: &Job| job.task_groups[0].volumes.values().any(|volume| volume.source == SHARED_VOLUME);
    if competes(job) { places.min(usize::from(!there().any(|alloc| competes(&alloc.job)))) } else { places }
}

/// Whether an instance may have the sticky volume of a node: the one that it has claimed, or else one that nobody has.
pub(super) fn has_volume(state: &State, job: &Job, index: u32, node: NodeId) -> bool {
    let claims = || state.volume_claims().filter(|claim| claim.job_id == job.id && !job.kind().is_system());
    let is_here = |claim: &model::VolumeClaim| {
        state.volume(&claim.volume_id).is_some_and(|volume| volume.node() == node)
    };
    let claimant = |claim: &model::VolumeClaim| {
        let there = state.allocs_on_node(state.volume(&claim.volume_id)?.node());
        Some(there.filter(|alloc| alloc.job.id == job.id).max_by_key(|alloc| alloc.create_index)?.index)
    };
    // An allocation that has outlived a purge has its volume without a claim.
    let is_inherited = |alloc: &&Arc<Alloc>| {
        let is_sticky = job.task_groups[0].sticky_volumes().next().is_some() && !job.kind().is_system();
        // A canary stands for its instance only if nothing else does.
        let is_beside_instance = alloc.is_canary()
            && state.allocs_of_job(&job.key()).any(|other| other.index == alloc.index && !other.is_canary());
        is_sticky
            && !is_beside_instance
            && alloc.create_index < job.create_index
            && (alloc.job.create_index == job.create_index || !alloc.is_terminal())
    };
    if let Some(alloc) = state
        .allocs_of_job(&job.key())
        .filter(is_inherited)
        .find(|alloc| alloc.index == index || alloc.node == node)
    {
        return alloc.index == index && alloc.node == node;
    }
    match claims().filter(|claim| claimant(claim) == Some(index)).max_by_key(|claim| claim.modify_index) {
        Some(own) => is_here(own),
        None => !claims().any(|claim| is_here(claim)),
    }
}

/// Whether instances of these numbers could all be placed now, without evicting anything or passing a hold.
pub(super) fn all_fit(state: &State, job: &Job, indexes: &[u32]) -> bool {
    let group = &job.task_groups[0];
    let in_one_rack = group.gang.as_ref().is_some_and(|gang| !gang.same.is_empty());
    let fit_in = |rack: &str| {
        let nodes = state
            .nodes()
            .filter(|node| !in_one_rack || node.meta.get("rack").is_some_and(|own| **own == *rack));
        let unheld = nodes.filter(|node| state.holds().all(|held| held.hold.on(node.id).is_none()));
        let most = if group.sticky_volumes().next().is_some() { 1 } else { usize::MAX };
        let mut free: Vec<NodeId> = unheld
            .flat_map(|node| std::iter::repeat_n(node.id, places(state, job, node.id, |_| false).min(most)))
            .collect();
        indexes.iter().all(|index| {
            let found = free.iter().position(|node| has_volume(state, job, *index, *node));
            found.map(|position| free.swap_remove(position)).is_some()
        })
    };
    // A hold on the quota outlasts canaries, even those that are never promoted.
    let is_held_up =
        state.quota_holds().any(|held| held.job.id != job.id && held.job.priority >= job.priority)
            && state.allocs().any(|alloc| alloc.is_canary() && !alloc.is_terminal());
    !is_held_up && is_within_quota(state, job, indexes) && ["rack0", "rack1"].into_iter().any(fit_in)
}

pub(super) fn is_within_quota(state: &State, job: &Job, indexes: &[u32]) -> bool {
    let used: u64 =
        state.allocs().filter(|alloc| !alloc.client_terminal()).map(|alloc| all_cpu(&alloc.job)).sum();
    state.quota_of(&job.namespace).is_none()
        || used + kept_from(state, job, indexes) + all_cpu(job) * indexes.len() as u64
            <= QUOTA_MHZ.unsigned_abs()
}

/// Returns the quota of all other instances of services that have run and are down: failed, with data, in a gang or in a deployment.
/// System jobs pass that.
fn kept_from(state: &State, job: &Job, indexes: &[u32]) -> u64 {
    let others = state
        .jobs()
        .filter(|other| job.kind() != JobKind::System && other.kind() == JobKind::Service && !other.stop);
    let keeps = |other: &Job, last: &Alloc| {
        last.client == ClientStatus::Failed
            || other.task_groups[0].may_have_home()
            || other.task_groups[0].gang.is_some()
            || state.latest_deployment(&other.key()).is_some_and(|latest| latest.status.is_active())
    };
    let kept = others.flat_map(|other| {
        let is_asked =
            |index: i64| other.id == job.id && indexes.iter().any(|asked| i64::from(*asked) == index);
        (0..other.task_groups[0].count).filter(move |index| !is_asked(*index)).filter_map(move |index| {
            let key = other.key();
            let own: Vec<_> =
                state.allocs_of_job(&key).filter(|alloc| i64::from(alloc.index) == index).collect();
            let last = own.iter().max_by_key(|alloc| alloc.create_index)?;
            (keeps(other, last) && own.iter().all(|alloc| alloc.client_terminal()))
                .then(|| all_cpu(&last.job))
        })
    });
    kept.sum()
}

/// The tasks of different hooks do not run at the same time.
fn cpu(job: &Job) -> u64 {
    model::GroupAsk::of(&job.task_groups[0]).cpu_mhz
}

fn all_cpu(job: &Job) -> u64 {
    job.task_groups[0]
        .tasks
        .iter()
        .filter_map(|task| task.resources.as_ref())
        .map(|resources| resources.cpu.unsigned_abs())
        .sum()
}
