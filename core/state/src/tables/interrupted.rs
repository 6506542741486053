//! Interrupted instances of services: they have ended, will start again at their data, and keep their room there meanwhile.
//!
//! The hold follows from the allocation alone. One that an evaluation had to make would come too late, since the entry that reports the
//! end also wakes the jobs that wait for room.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use imbl::OrdMap;
use model::{
    Alloc, AllocId, ClientStatus, DesiredStatus, Eval, EvalStatus, HeldRoom, Hold, Job, JobKey, JobKind,
    Precedence, StopReason, TaskGroup, VolumeClaim, VolumeRequest,
};

use super::holds::{ActiveHold, HoldPurpose};
use super::unsettled::has_failed_for_good;
use crate::State;
use crate::reschedule::will_be_rescheduled;
use crate::storage::{VolumeOwners, unclaimed_disks};

/// The instances whose room is kept at a time. Each costs every evaluation a look at its node.
const MAX_INSTANCES: usize = 256;

/// The room of the allocations that are [interrupted](is_interrupted), by job.
pub(crate) type Interrupted = OrdMap<JobKey, OrdMap<AllocId, Arc<Hold>>>;

/// Whether an allocation with data on its node has ended or left with its gang, and nothing has replaced it.
#[must_use]
pub fn is_interrupted(alloc: &Alloc) -> bool {
    let has_ended = match alloc.desired {
        DesiredStatus::Run => alloc.client_terminal(),
        DesiredStatus::Stop => alloc.reason == StopReason::GangBroken,
        DesiredStatus::Evict => false,
    };
    has_ended
        && alloc.next.is_none()
        && alloc.job.kind() == JobKind::Service
        && !alloc.is_canary()
        && alloc.task_group().is_some_and(is_tied_to_node)
        && (alloc.client != ClientStatus::Failed || alloc.gang().is_some() || will_be_rescheduled(alloc))
}

/// Whether an instance of a group would start empty on another node, or not at all.
#[must_use]
pub fn is_tied_to_node(group: &TaskGroup) -> bool {
    group.has_fixed_disk() || group.sticky_volumes().next().is_some()
}

impl State {
    /// Keeps the index when an allocation is stored, replaced or forgotten.
    pub(super) fn follow_interruption(&mut self, old: Option<&Alloc>, new: Option<&Alloc>) {
        match [old, new].map(|alloc| alloc.filter(|alloc| is_interrupted(alloc))) {
            [None, Some(alloc)] => {
                let mut room = HeldRoom { awaited: vec![alloc.id], ..HeldRoom::empty(alloc.node) };
                alloc.task_group().into_iter().for_each(|group| room.add(group, &alloc.assigned));
                let hold = Arc::new(Hold { nodes: vec![room], ..Hold::default() });
                self.interrupted.entry(self.key_of(&alloc.job)).or_default().insert(alloc.id, hold);
            }
            [Some(alloc), None] => {
                let key = self.key_of(&alloc.job);
                let of_job = self.interrupted.entry(key.clone()).or_default();
                of_job.remove(&alloc.id);
                if of_job.is_empty() {
                    self.interrupted.remove(&key);
                }
            }
            [None, None] | [Some(_), Some(_)] => {}
        }
    }

    /// Returns the holds of those that will start again.
    pub(super) fn holds_of_interrupted(&self) -> impl Iterator<Item = ActiveHold<'_>> {
        let jobs = self
            .interrupted
            .iter()
            .filter_map(|(key, holds)| Some((key, self.job(key).filter(|job| !job.stop)?, holds)));
        let holds = jobs.flat_map(|(key, job, holds)| {
            self.returning(key, job, holds.keys()).into_iter().filter_map(move |alloc| {
                let (hold, purpose) = (holds.get(&alloc.id)?, HoldPurpose::Interrupted(alloc));
                Some(ActiveHold { job, precedence: Precedence::FIRST, hold, purpose })
            })
        });
        holds.take(MAX_INSTANCES)
    }

    /// Returns those among a job's interrupted allocations whose instances it still has, and has not started in another way.
    fn returning<'a>(
        &self,
        key: &JobKey,
        job: &Job,
        ids: impl Iterator<Item = &'a AllocId>,
    ) -> Vec<&Arc<Alloc>> {
        let claims: LazyCell<Vec<_>, _> = LazyCell::new(|| {
            let is_own =
                |claim: &&Arc<VolumeClaim>| job.task_groups.iter().any(|group| claim.is_of(key, &group.name));
            self.volume_claims().filter(is_own).collect()
        });
        let is_wanted = |alloc: &&Arc<Alloc>| {
            let group = job.group(&alloc.group).filter(|group| is_tied_to_node(group));
            self.now.since(alloc.modify_time) < self.config.queue().hold_limit
                && group.is_some_and(|group| {
                    i64::from(alloc.index) < group.count
                        && group.sticky_volumes().all(|request| self.has_volume(job, alloc, request, &claims))
                })
        };
        let wanted = ids.filter_map(|id| self.alloc(*id)).filter(is_wanted);
        let instances: BTreeSet<_> = wanted.map(|alloc| (alloc.index, &alloc.group)).collect();
        if instances.is_empty() {
            return Vec::new();
        }

        let allocs = self.allocs_of_job(key).filter(|alloc| instances.contains(&(alloc.index, &alloc.group)));
        let mut returning = unclaimed_disks(job, allocs);
        let members: Vec<_> = returning.extract_if(.., |alloc| alloc.gang().is_some()).collect();
        if self.will_restart(key, &members) {
            returning.extend(members);
        }
        returning
    }

    /// Whether a sticky volume is still on the node of an allocation, and still its group's by one of the job's `claims` or without.
    fn has_volume(
        &self,
        job: &Job,
        alloc: &Alloc,
        request: &VolumeRequest,
        claims: &[&Arc<VolumeClaim>],
    ) -> bool {
        let node = self.node(alloc.node);
        let offered = node.and_then(|node| node.host_volumes.get(&*request.source_of(alloc.index)));
        let Some(volume) = offered.and_then(|offered| self.volume(&offered.id)) else { return false };
        claims.iter().any(|claim| claim.volume_id == volume.id && claim.is_of(&job.key(), &alloc.group))
            || VolumeOwners::of(self, job, &alloc.group, request).home(alloc.index) == Some(alloc.node)
    }

    /// Whether a job will start the members of its broken gangs. Those that have tried and wait for room keep none: two gangs
    /// could each hold what the other lacks.
    fn will_restart(&self, key: &JobKey, members: &[&Arc<Alloc>]) -> bool {
        let left_at = |alloc: &Alloc| {
            if alloc.desired.is_terminal() { alloc.alloc_modify_index } else { alloc.modify_index }
        };
        let Some(broken_at) = members.iter().map(|alloc| left_at(alloc)).min() else { return false };
        let has_tried = |eval: &Eval| {
            eval.status == EvalStatus::Blocked
                && eval.modify_index >= broken_at
                && members.iter().any(|alloc| eval.failed.contains_key(&alloc.group))
        };
        !self.open_evals_of_job(key).any(|eval| has_tried(eval))
            && !self.allocs_of_job(key).any(|alloc| alloc.gang().is_some() && has_failed_for_good(alloc))
    }
}
