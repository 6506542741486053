//! The disks, and the records of allocations, that must not be deleted yet.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::sync::Arc;

use model::link::DiskNeed;
use model::{
    Alloc, AllocId, ClientStatus, Deployment, DeploymentStatus, Job, JobKey, JobKind, JobStatus, Name, Nanos,
    StopReason, TaskGroup,
};

use super::disks::{may_be_unclaimed, unclaimed_disks};
use super::earlier::has_fixed_disk;
use super::lineage::MAX_CHAIN;
use super::volumes::VolumeOwners;
use crate::State;

/// The time for which a system job keeps its disk on a node that was purged or no longer suits it. Either may be a mistake.
const NODE_RETURN: Nanos = Nanos::from_mins(24 * 60);

/// Answers for one state. A job's allocations are walked only for one that may hold data, and then once.
#[derive(Debug)]
pub struct Retention<'a> {
    state: &'a State,
    unclaimed: BTreeMap<JobKey, BTreeSet<AllocId>>,
    /// By job, group and name of the volume.
    volume_witnesses: BTreeMap<(JobKey, Name, String), BTreeSet<AllocId>>,
    /// The allocations of the chains that were followed.
    links: BTreeMap<AllocId, Link>,
}

/// The part that a replaced allocation has in its instance's return to an [earlier disk](super::EarlierDisk).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Link {
    /// It has that disk.
    Holder,
    /// Its record leads there, or will if the instance moves.
    Record,
}

impl<'a> Retention<'a> {
    /// Has looked at nothing yet.
    #[must_use]
    pub const fn new(state: &'a State) -> Self {
        Self { state, unclaimed: BTreeMap::new(), volume_witnesses: BTreeMap::new(), links: BTreeMap::new() }
    }

    /// Returns where an allocation's disk is still needed; none if it may be deleted once its tasks have ended.
    pub fn disk(&mut self, alloc: &Alloc) -> Option<DiskNeed> {
        self.disk_for_heir(alloc).or_else(|| (self.link(alloc)? == Link::Holder).then_some(DiskNeed::Local))
    }

    /// The same for the allocation that comes next.
    fn disk_for_heir(&mut self, alloc: &Alloc) -> Option<DiskNeed> {
        let state = self.state;
        let heir = alloc.is_terminal().then(|| state.unstarted_successors(alloc).last()).flatten();
        let last = heir.map_or(alloc, AsRef::as_ref);
        let disk = last.sticky_disk()?;
        if last.is_terminal() && !self.is_unclaimed(last) && !self.is_unclaimed(alloc) {
            return None;
        }

        let stays = heir.is_some_and(|heir| heir.node == alloc.node && !heir.is_terminal())
            || last.task_group().is_some_and(|group| group.sticky_volumes().next().is_some());
        let may_move = disk.migrate && !stays && !alloc.job.kind().is_system() && state.node_count() > 1;
        Some(if may_move { DiskNeed::Remote } else { DiskNeed::Local })
    }

    /// Whether the record of an ended allocation has to stay: it leads a later one to its data or version, or to one that is still stopping
    /// or may come back.
    pub fn keeps_record(&mut self, alloc: &Alloc) -> bool {
        let is_waiting = |heir: &Alloc| heir.client == ClientStatus::Pending && !heir.is_terminal();
        self.state.unstarted_successors(alloc).any(|heir| is_waiting(heir))
            || self.disk(alloc).is_some()
            || self.state.stands_in_for_absent(alloc)
            || self.names_volume_owner(alloc)
            || self.may_return_during_rollout(alloc)
            || self.dates_a_disk(alloc)
            || self.link(alloc).is_some()
    }

    /// Whether a dead job has to stay, because it would find data if it ran again.
    pub fn keeps_job(&mut self, key: &JobKey) -> bool {
        let state = self.state;
        let has_claims = |job: &Job| {
            let mut groups = job.task_groups.iter().filter(|group| group.sticky_volumes().next().is_some());
            groups.any(|group| state.volume_claims().any(|claim| claim.is_of(key, &group.name)))
        };
        state.job(key).is_some_and(|job| returns_to_volumes(job) && has_claims(job))
            || state.allocs_of_job(key).any(|alloc| self.keeps_record(alloc))
    }

    /// Whether an ended allocation's disk is for one that has yet to be placed.
    fn is_unclaimed(&mut self, alloc: &Alloc) -> bool {
        let state = self.state;
        let Some(job) = self.job_of(alloc).filter(|job| !job.stop) else { return false };
        let key = job.key();
        let version = state.serving_version(&key, &alloc.group).map_or(job, AsRef::as_ref);
        let wants = |group: &TaskGroup| group.sticky_disk().is_some() && i64::from(alloc.index) < group.count;
        if !version.group(&alloc.group).is_some_and(wants) {
            return false;
        }

        match job.kind() {
            JobKind::Sysbatch => false,
            JobKind::Batch if job.status == JobStatus::Dead.as_str() => false,
            JobKind::System => {
                let is_awaited = state.node(alloc.node).is_some_and(|node| {
                    alloc.reason != StopReason::NotNeeded
                        || !node.is_ready()
                        || state.open_evals_of_job(&key).next().is_some()
                });
                alloc.next.is_none() && (is_awaited || state.now.since(alloc.modify_time) < NODE_RETURN)
            }
            JobKind::Service | JobKind::Batch => self.awaits_heir(job, alloc),
        }
    }

    /// Whether an allocation is the last of its instance, and was interrupted.
    fn awaits_heir(&mut self, job: &Job, alloc: &Alloc) -> bool {
        let state = self.state;
        let find = |key: &JobKey| {
            unclaimed_disks(job, state.allocs_of_job(key)).into_iter().map(|alloc| alloc.id).collect()
        };
        may_be_unclaimed(alloc)
            && self.unclaimed.entry(job.key()).or_insert_with_key(find).contains(&alloc.id)
    }

    /// Returns the allocation that now stands for the instance of a replaced one with a disk, during an unfinished update.
    fn last_heir_on_trial(&mut self, alloc: &Alloc) -> Option<&'a Arc<Alloc>> {
        let state = self.state;
        let is_replaced = alloc.is_terminal() && !alloc.next.is_none();
        let job = (is_replaced && has_fixed_disk(alloc)).then(|| self.job_of(alloc)).flatten()?;
        state.version_before_update(job)?;

        let next = |heir: &&Arc<Alloc>| state.alloc(heir.next).filter(|_| heir.is_terminal());
        let last = successors(state.alloc(alloc.next), next).take(MAX_CHAIN).last()?;
        (!last.is_terminal() || self.is_unclaimed(last)).then_some(last)
    }

    fn link(&mut self, alloc: &Alloc) -> Option<Link> {
        if !self.links.contains_key(&alloc.id) {
            let (state, last) = (self.state, self.last_heir_on_trial(alloc)?);
            self.links.extend(state.since_settled(last).iter().skip(1).map(|alloc| (alloc.id, Link::Record)));
            self.links.extend(state.earlier_disk(last).map(|disk| (disk.holder.id, Link::Holder)));
        }
        self.links.get(&alloc.id).copied()
    }

    /// A failed or paused deployment places only instances that are known to have run.
    fn may_return_during_rollout(&mut self, alloc: &Alloc) -> bool {
        let job = self.job_of(alloc).filter(|job| !job.stop && job.kind() == JobKind::Service);
        let Some(job) = job.filter(|_| alloc.client != ClientStatus::Failed) else { return false };
        let status = self.state.latest_deployment(&job.key()).map(|deployment| deployment.status);
        matches!(status, Some(DeploymentStatus::Failed | DeploymentStatus::Paused))
            && self.awaits_heir(job, alloc)
    }

    /// A revert that lacks room for all disks on a node keeps the oldest, which it finds by their allocations.
    fn dates_a_disk(&self, alloc: &Alloc) -> bool {
        let state = self.state;
        let may_revert = |job: &Job| {
            let key = job.key();
            let reverts =
                |deployment: &Arc<Deployment>| deployment.groups.values().any(|group| group.auto_revert);
            state.latest_deployment(&key).is_some_and(|latest| latest.status.is_active())
                && state.deployments_of_job(&key).any(reverts)
        };
        !alloc.next.is_none()
            && alloc.task_group().is_some_and(TaskGroup::has_fixed_disk)
            && state.now.since(alloc.modify_time) < state.config.queue().hold_limit
            && self.job_of(alloc).is_some_and(may_revert)
    }

    fn names_volume_owner(&mut self, alloc: &Alloc) -> bool {
        let state = self.state;
        alloc.task_group().into_iter().flat_map(TaskGroup::sticky_volumes).any(|request| {
            let job = self.job_of(alloc).filter(|job| returns_to_volumes(job));
            let Some(job) = job else { return false };
            let find =
                || VolumeOwners::of(state, job, &alloc.group, request).into_witnesses().into_iter().collect();
            let key = (job.key(), Name::clone(&alloc.group), request.source.clone());
            self.volume_witnesses.entry(key).or_insert_with(find).contains(&alloc.id)
        })
    }

    /// Returns the current version of an allocation's job, unless that job was purged.
    fn job_of(&self, alloc: &Alloc) -> Option<&'a Job> {
        let job = self.state.job(&alloc.job_key())?;
        (job.create_index == alloc.job.create_index).then_some(job)
    }
}

/// A launched or dispatched job never runs again, and the instances of a system job cannot change their nodes.
fn returns_to_volumes(job: &Job) -> bool {
    job.parent_id.is_empty() && !job.kind().is_system()
}

#[cfg(test)]
mod tests {
    use model::{DesiredStatus, EphemeralDisk, Timestamp};

    use super::*;

    #[test]
    fn a_system_job_keeps_its_disk_for_a_day_on_a_node_that_is_excluded_or_purged() {
        let mut job = testkit::system_job("logs");
        job.task_groups[0].ephemeral_disk = Some(EphemeralDisk { sticky: true, ..EphemeralDisk::default() });
        let (job, ended) = (Arc::new(job), Timestamp(1));
        let mut state = crate::Builder::new().node(testkit::node(1)).job(Arc::clone(&job)).build();
        for node in [1, 2].map(testkit::node) {
            let mut alloc = testkit::finished(testkit::alloc(&job, 0, &node), false, ended);
            (alloc.desired, alloc.reason, alloc.modify_time) =
                (DesiredStatus::Stop, StopReason::NotNeeded, ended);
            for (age, is_kept) in [(Nanos::from_mins(60), true), (NODE_RETURN, false)] {
                state.now = ended + age;
                assert_eq!(Retention::new(&state).keeps_record(&alloc), is_kept);
            }
        }
    }
}
