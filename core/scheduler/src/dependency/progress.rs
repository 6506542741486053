//! Progress of a job's current version, counted by group.
//!
//! Limits: one pass over the job's allocations.

use std::collections::BTreeMap;

use model::{
    Alloc, AllocId, ClientStatus, DependencyCondition, DesiredStatus, GangGroups, Job, JobKind, Name,
    RunState, TaskEventKind, TaskState,
};
use state::State;
use state::reschedule::will_be_rescheduled;

use crate::endings::{has_proof_of_success, main_tasks};
use crate::reconcile::{GangRun, is_superseded};

/// The allocations of a group by the conditions that they meet.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct GroupProgress {
    /// Those that have succeeded, are live, or are about to be replaced.
    pub(super) viable: u64,
    started: u64,
    healthy: u64,
    succeeded: u64,
    /// One that ended without success and will not be replaced.
    pub(super) failure: Option<AllocFailure>,
    /// The instances of a sysbatch job that were lost or stopped, and have no replacement on their node.
    pub(super) unfinished: u64,
    /// In a gang that has started, the group's members. With `min` they may be fewer than its count.
    pub(super) members: Option<u64>,
}

/// The final end of an allocation that did not succeed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum AllocFailure {
    #[error("allocation {} failed", .0.short())]
    Failed(AllocId),
    #[error("allocation {} exceeded its max_run_duration", .0.short())]
    TimedOut(AllocId),
    #[error("allocation {} was stopped before it finished", .0.short())]
    Interrupted(AllocId),
}

impl GroupProgress {
    /// Counts the allocations of every group that has any.
    pub(super) fn of_job(state: &State, job: &Job) -> BTreeMap<Name, Self> {
        let (key, kind) = (job.key(), job.kind());
        // Stopping a job makes a new version, but does not undo finished work.
        let version =
            state.job_versions(&key).rfind(|version| !version.stop).map_or(job.version, |last| last.version);

        let mut groups = BTreeMap::<Name, Self>::new();
        let mut instances = BTreeMap::new();
        for alloc in state.allocs_of_job(&key) {
            let progress = groups.entry(Name::clone(&alloc.group)).or_default();
            let is_current = alloc.job.create_index == job.create_index && alloc.job.version == version;
            if is_current && kind == JobKind::Sysbatch {
                *instances.entry((&alloc.group, alloc.node, alloc.index)).or_insert(true) &=
                    is_written_off(state, alloc) || alloc.client == ClientStatus::Lost;
            }
            if is_current && !alloc.is_canary() {
                progress.add(state, kind, alloc);
            } else if kind.is_system() && !alloc.is_terminal() && alloc.client != ClientStatus::Unknown {
                // Its node has yet to get the version.
                progress.viable += 1;
            }
        }
        for ((group, ..), is_unfinished) in instances {
            groups.entry(Name::clone(group)).or_default().unfinished += u64::from(is_unfinished);
        }

        let in_gangs = job.task_groups.iter().filter(|group| job.is_in_gang(group));
        for gang in
            in_gangs.filter_map(|group| job.gang_of(&group.name).filter(|gang| gang.name() == group.name))
        {
            let run = GangRun::of(state, job, gang);
            if run.members().any(|alloc| alloc.job.version == version) {
                Self::follow_run(&mut groups, gang, &run);
            }
            for member in run.expired_before_eviction(version) {
                groups.entry(Name::clone(&member.group)).or_default().failure =
                    Some(AllocFailure::TimedOut(member.id));
            }
        }
        groups
    }

    /// Counts the members of a gang, and fails all its groups that have not succeeded if one has failed for good.
    fn follow_run(groups: &mut BTreeMap<Name, Self>, gang: GangGroups<'_>, run: &GangRun<'_>) {
        for member in run.members() {
            *groups.entry(Name::clone(&member.group)).or_default().members.get_or_insert(0) += 1;
        }
        let failure = run.final_failure().map(AllocFailure::Failed);
        let has_succeeded =
            run.members().all(|alloc| alloc.desired == DesiredStatus::Run && alloc.ran_successfully());
        for group in gang.groups {
            let progress = groups.entry(Name::from(group.name.as_str())).or_default();
            progress.members = progress.members.or(has_succeeded.then_some(0));
            if failure.is_some() {
                (progress.failure, progress.viable) = (failure, progress.succeeded);
            }
        }
    }

    /// Returns the number of allocations that meet a condition.
    pub(super) const fn meeting(&self, condition: DependencyCondition) -> u64 {
        match condition {
            DependencyCondition::Started => self.started,
            DependencyCondition::Healthy => self.healthy,
            DependencyCondition::Succeeded => self.succeeded,
        }
    }

    fn add(&mut self, state: &State, kind: JobKind, alloc: &Alloc) {
        if is_written_off(state, alloc) {
            // Batch work that a drain's deadline ends is not placed again, unless it is a gang.
            if kind.is_batch()
                && alloc.transition().migrate_disable_placement == Some(true)
                && alloc.gang().is_none()
            {
                self.failure = Some(AllocFailure::Interrupted(alloc.id));
            } else if alloc.gang().is_none() && alloc.next.is_none() && alloc.expired_before_eviction() {
                self.failure = Some(AllocFailure::TimedOut(alloc.id));
            }
            return;
        }

        match alloc.client {
            ClientStatus::Pending => self.viable += 1,
            ClientStatus::Running if alloc.desired != DesiredStatus::Run => self.viable += 1,
            ClientStatus::Running => {
                self.viable += 1;
                if main_tasks_started(alloc) {
                    self.started += 1;
                    self.healthy += u64::from(is_healthy(kind, alloc));
                }
            }
            ClientStatus::Complete if kind.is_batch() && !is_superseded(state, alloc) => {
                self.add_complete(alloc)
            }
            ClientStatus::Failed if alloc.next.is_none() => self.add_failed(state, kind, alloc),
            ClientStatus::Unknown => self.viable += u64::from(kind != JobKind::System),
            ClientStatus::Complete | ClientStatus::Failed | ClientStatus::Lost => {}
        }
    }

    /// Clients also report `complete` for work that they cut short.
    fn add_complete(&mut self, alloc: &Alloc) {
        if *alloc.client_description == *TaskEventKind::EXPIRED {
            self.failure = Some(AllocFailure::TimedOut(alloc.id));
        } else if main_tasks(alloc).any(TaskState::was_interrupted) {
            self.failure = Some(AllocFailure::Interrupted(alloc.id));
        } else {
            self.viable += 1;
            self.started += 1;
            self.healthy += 1;
            self.succeeded += 1;
        }
    }

    fn add_failed(&mut self, state: &State, kind: JobKind, alloc: &Alloc) {
        if kind == JobKind::System {
            self.viable += u64::from(state.node(alloc.node).is_some_and(|node| node.is_ready()));
        } else if alloc.gang().is_some() || (kind != JobKind::Sysbatch && will_be_rescheduled(alloc)) {
            self.viable += 1;
        } else {
            self.failure = Some(AllocFailure::Failed(alloc.id));
        }
    }
}

/// Whether an allocation was told to stop, unless a drain did that and its work has finished or may yet, within its shutdown delay.
/// A silent client may report that as long as the servers wait for its own stop.
fn is_written_off(state: &State, alloc: &Alloc) -> bool {
    let is_drained = alloc.transition().migrate_disable_placement == Some(true) && alloc.gang().is_none();
    let may_succeed = || match alloc.client {
        ClientStatus::Pending | ClientStatus::Running => true,
        ClientStatus::Complete => has_proof_of_success(alloc),
        ClientStatus::Lost | ClientStatus::Unknown => state.awaits_own_stop(alloc),
        ClientStatus::Failed => false,
    };
    alloc.desired != DesiredStatus::Run && !(alloc.job.kind().is_batch() && is_drained && may_succeed())
}

/// An allocation is already `running` while only its prestart tasks run.
fn main_tasks_started(alloc: &Alloc) -> bool {
    main_tasks(alloc).all(|task| task.state == RunState::Running || task.successful())
}

/// Clients judge the health of services, and that of system jobs during a deployment. Others are healthy once they run.
fn is_healthy(kind: JobKind, alloc: &Alloc) -> bool {
    let is_judged = kind == JobKind::Service || !alloc.deployment.is_none();
    alloc.health.and_then(|health| health.healthy).unwrap_or(!is_judged)
}
