//! Services that may need more than they use: an instance is down, or a new version has yet to prove itself.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, ClientStatus, DesiredStatus, Job, JobKey, JobKind, Name, TaskGroup};

use crate::State;
use crate::reschedule::{is_held_back_by, will_be_rescheduled};
use crate::storage::{may_be_unclaimed, unclaimed_disks};

/// Whether an allocation of a service with data or in a gang has ended or been stopped, and names no successor.
pub(crate) fn may_be_down(alloc: &Alloc) -> bool {
    alloc.job.kind() == JobKind::Service
        && may_be_unclaimed(alloc)
        && (alloc.gang().is_some() || alloc.task_group().is_some_and(TaskGroup::may_have_home))
}

/// Whether any other allocation of a service has failed, and is to be rescheduled.
pub(crate) fn awaits_reschedule(alloc: &Alloc) -> bool {
    (alloc.client, alloc.desired) == (ClientStatus::Failed, DesiredStatus::Run)
        && alloc.next.is_none()
        && alloc.job.kind() == JobKind::Service
        && !alloc.is_canary()
        && !may_be_down(alloc)
        && will_be_rescheduled(alloc)
}

/// Whether a job is a service in a later version whose deployment has not succeeded.
pub(crate) fn is_unproven(job: &Job) -> bool {
    job.kind() == JobKind::Service
        && job.version > 0
        && !job.stable
        && !job.stop
        && job.task_groups.iter().any(|group| group.rolling_update().is_some())
}

/// Whether an allocation has failed with no `reschedule` attempt left.
pub(super) fn has_failed_for_good(alloc: &Alloc) -> bool {
    (alloc.client, alloc.desired) == (ClientStatus::Failed, DesiredStatus::Run)
        && alloc.next.is_none()
        && !will_be_rescheduled(alloc)
}

impl State {
    /// Returns the services of which such an instance may be down, or whose version is unproven. Some come twice.
    pub fn unsettled_services(&self) -> impl Iterator<Item = &JobKey> {
        self.maybe_down.keys().chain(self.awaiting_reschedule.keys()).chain(&self.unproven)
    }

    /// Returns the last allocations of a service's instances with data or in gangs that are down, and will start again.
    #[must_use]
    pub fn down_instances(&self, job: &Job) -> Vec<&Arc<Alloc>> {
        if job.kind() != JobKind::Service || job.stop {
            return Vec::new();
        }
        let key = job.key();
        if !self.maybe_down.contains_key(&key) {
            return Vec::new();
        }

        let with_data = self.allocs_of_job(&key).filter(|alloc| {
            let group = job.group(&alloc.group);
            group.is_some_and(|group| {
                (group.may_have_home() || alloc.gang().is_some()) && i64::from(alloc.index) < group.count
            })
        });
        let mut down = unclaimed_disks(job, with_data);
        // One with data keeps its share for the version that will repair it.
        let is_held_back = |alloc: &Alloc| {
            self.is_held_back(job, alloc) && !alloc.task_group().is_some_and(TaskGroup::may_have_home)
        };
        let is_over = |alloc: &Alloc| has_failed_for_good(alloc) || is_held_back(alloc);
        let gang_of =
            |alloc: &Alloc| alloc.gang().map(|_| job.gang.is_none().then(|| Name::clone(&alloc.group)));
        let ended_gangs: BTreeSet<_> =
            down.iter().filter(|alloc| is_over(alloc)).filter_map(|alloc| gang_of(alloc)).collect();
        down.retain(|alloc| {
            gang_of(alloc).map_or_else(|| !is_over(alloc), |gang| !ended_gangs.contains(&gang))
        });
        down
    }

    /// Returns the failed allocations of a service's other instances that will start again.
    pub fn failed_instances<'a>(&'a self, job: &'a Job) -> impl Iterator<Item = &'a Arc<Alloc>> {
        let ids = self.awaiting_reschedule.get(&job.key()).into_iter().flatten();
        ids.filter_map(|id| self.alloc(*id)).filter(|alloc| {
            let is_wanted = job.group(&alloc.group).is_some_and(|group| i64::from(alloc.index) < group.count);
            is_wanted && alloc.job.create_index == job.create_index && !self.is_held_back(job, alloc)
        })
    }

    fn is_held_back(&self, job: &Job, alloc: &Alloc) -> bool {
        let own = self.deployment(alloc.deployment).filter(|own| own.job_version == job.version);
        alloc.client == ClientStatus::Failed && own.is_some_and(|own| is_held_back_by(own, alloc))
    }

    /// Keeps the indexes when an allocation is stored, replaced or forgotten.
    pub(super) fn follow_downtime(&mut self, old: Option<&Alloc>, new: Option<&Alloc>) {
        match [old, new].map(|alloc| alloc.filter(|alloc| awaits_reschedule(alloc))) {
            [None, Some(alloc)] => {
                self.awaiting_reschedule.entry(self.key_of(&alloc.job)).or_default().insert(alloc.id);
            }
            [Some(alloc), None] => {
                let key = self.key_of(&alloc.job);
                let rest = self.awaiting_reschedule.remove(&key).map(|ids| ids.without(&alloc.id));
                self.awaiting_reschedule.extend(rest.filter(|ids| !ids.is_empty()).map(|ids| (key, ids)));
            }
            [None, None] | [Some(_), Some(_)] => {}
        }
        match [old, new].map(|alloc| alloc.filter(|alloc| may_be_down(alloc))) {
            [None, Some(alloc)] => *self.maybe_down.entry(self.key_of(&alloc.job)).or_default() += 1,
            [Some(alloc), None] => {
                let key = self.key_of(&alloc.job);
                if let Some(count) = self.maybe_down.remove(&key).filter(|count| *count > 1) {
                    self.maybe_down.insert(key, count - 1);
                }
            }
            [None, None] | [Some(_), Some(_)] => {}
        }
    }

    /// Keeps the index when the current version of a job is stored or forgotten.
    pub(super) fn follow_stability(&mut self, key: &JobKey, job: Option<&Job>) {
        if job.is_some_and(is_unproven) {
            self.unproven.insert(key.clone());
        } else if self.unproven.contains(key) {
            self.unproven.remove(key);
        }
    }
}
