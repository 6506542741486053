//! Sticky disks whose allocations ended before a replacement could be placed.
//!
//! That happens during a reschedule delay, when a client shuts down with its tasks, or when no node has room at the time.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, ClientStatus, DesiredStatus, Job, StopReason, TaskGroup, Timestamp};

/// Returns those of a service's or batch job's allocations whose disks go to the next allocation of the same instance.
pub fn unclaimed_disks<'a, I: Iterator<Item = &'a Arc<Alloc>>>(job: &Job, allocs: I) -> Vec<&'a Arc<Alloc>> {
    let mut instances: BTreeMap<(&str, u32), Vec<&Arc<Alloc>>> = BTreeMap::new();
    for alloc in allocs.filter(|alloc| alloc.job.create_index == job.create_index && !alloc.is_canary()) {
        instances.entry((&alloc.group, alloc.index)).or_default().push(alloc);
    }

    // Only the same work continues with what an interrupted attempt left.
    let is_same_work = |alloc: &Alloc| !job.kind().is_batch() || alloc.job.version == job.version;
    instances
        .values()
        .filter_map(|allocs| unclaimed_disk(allocs))
        .filter(|alloc| is_same_work(alloc))
        .collect()
}

/// Returns the last interrupted allocation of one instance, unless another has taken over since.
fn unclaimed_disk<'a>(allocs: &[&'a Arc<Alloc>]) -> Option<&'a Arc<Alloc>> {
    if let Some(survivor) =
        allocs.iter().find(|alloc| may_be_unclaimed(alloc) && has_outlived_canaries(alloc, allocs))
    {
        return Some(survivor);
    }

    let last =
        *allocs.iter().filter(|alloc| may_be_unclaimed(alloc)).max_by_key(|alloc| took_over_at(alloc))?;
    // A promoted canary can be older than the allocations of the version that it replaced.
    let has_given_way = |other: &Alloc| other.is_terminal() && other.job.version < last.job.version;
    let has_taken_over = |other: &Alloc| took_over_at(other) > took_over_at(last) && !has_given_way(other);
    (!allocs.iter().any(|other| has_taken_over(other))).then_some(last)
}

/// Whether all later allocations of an instance were canaries that failed beside this one.
///
/// A promotion takes the mark from dead canaries too, so they are recognised by their history.
fn has_outlived_canaries(alloc: &Alloc, allocs: &[&Arc<Alloc>]) -> bool {
    let has_failed_beside = |other: &Alloc| {
        let is_unproven = other.health.is_some_and(|health| {
            health.healthy != Some(true) && health.modify_index.max(other.create_index) < alloc.modify_index
        });
        is_unproven && other.is_terminal() && other.job.version > alloc.job.version
    };
    let mut later = allocs
        .iter()
        .filter(|other| other.id != alloc.id && took_over_at(other) >= took_over_at(alloc))
        .peekable();
    alloc.next.is_none() && later.peek().is_some() && later.all(|other| has_failed_beside(other))
}

/// The part of [`unclaimed_disks`] that needs no look at other allocations.
pub(crate) fn may_be_unclaimed(alloc: &Alloc) -> bool {
    // One that was kept at its client's return still names the replacement that it had meanwhile.
    (alloc.next.is_none() || reconnected_at(alloc).is_some()) && was_interrupted(alloc)
}

/// Whether the next allocation of an instance of `job` may go on with the data of this one.
#[must_use]
pub fn may_pass_data_on(alloc: &Alloc, job: &Job) -> bool {
    // Unlike a disk, a volume outlasts a stop and a purge.
    let has_left_volume =
        || alloc.next.is_none() && alloc.task_group().is_some_and(TaskGroup::has_local_volume);
    let has_disk = !alloc.is_terminal() || may_be_unclaimed(alloc);
    (alloc.job.create_index == job.create_index && has_disk) || has_left_volume()
}

/// Orders the allocations of an instance by when each last became the one that stands for it.
#[must_use]
pub fn took_over_at(alloc: &Alloc) -> (Timestamp, u64) {
    (reconnected_at(alloc).unwrap_or(alloc.create_time), alloc.create_index)
}

fn reconnected_at(alloc: &Alloc) -> Option<Timestamp> {
    let states = &alloc.rare.as_ref()?.states;
    states.iter().rfind(|state| state.status != ClientStatus::Unknown).map(|state| state.time)
}

/// Whether an allocation was ended although its job still wanted it.
fn was_interrupted(alloc: &Alloc) -> bool {
    match alloc.desired {
        // A member of a gang that has finished runs again if another one fails.
        DesiredStatus::Run if alloc.client == ClientStatus::Complete => {
            !alloc.job.kind().is_batch() || alloc.gang().is_some()
        }
        DesiredStatus::Run => alloc.client_terminal(),
        DesiredStatus::Stop => {
            let is_final =
                alloc.transition().migrate_disable_placement == Some(true) && alloc.gang().is_none();
            !is_final && !matches!(alloc.reason, StopReason::NotNeeded | StopReason::Reconnected)
        }
        DesiredStatus::Evict => true,
    }
}
