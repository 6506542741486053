//! Verdicts on the dependencies of held groups: met, still possible, or failed for good.
//!
//! Limits: a checker counts the allocations of each job once, and judges each condition once, however many groups name it.

use std::collections::BTreeMap;
use std::fmt;

use model::{
    Dependency, DependencyCondition, DeploymentStatus, Eval, EvalStatus, Job, JobKey, JobKind, Name,
    TaskGroup, UnmeetableError,
};
use state::State;

use super::progress::{AllocFailure, GroupProgress};

/// A dependency that keeps a group from being placed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnmetDependency {
    /// The group that is held.
    pub group: Name,
    /// Whether the group fails instead of waiting. Only batch work does.
    pub failed: bool,
    /// The dependency and its state, such as `job "db" to be healthy (1 of 3 allocations)`.
    pub reason: Name,
}

impl fmt::Display for UnmetDependency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = if self.failed { "failed:" } else { "waits for" };
        write!(f, "Group {:?} {verb} {}", self.group, self.reason)
    }
}

/// The reason that a condition is not met.
#[derive(Debug, Clone, Copy, thiserror::Error)]
enum Obstacle {
    #[error("no such job is registered")]
    NoJob,
    #[error("the job has no such group")]
    NoGroup,
    #[error("it has no allocations")]
    NoAllocs,
    #[error("it is waiting for its own dependencies")]
    Held,
    #[error("{met} of {wanted} allocations")]
    InProgress { met: u64, wanted: u64 },
    #[error("it was stopped")]
    Stopped,
    #[error("no node was suitable")]
    NoNode,
    #[error("an allocation was lost or stopped before it finished")]
    Unfinished,
    #[error("its deployment failed")]
    DeploymentFailed,
    #[error("its own dependency failed")]
    DependencyFailed,
    #[error(transparent)]
    Alloc(#[from] AllocFailure),
    #[error(transparent)]
    Unmeetable(#[from] UnmeetableError),
}

impl Obstacle {
    const fn is_final(self) -> bool {
        match self {
            Self::NoJob | Self::NoGroup | Self::NoAllocs | Self::Held | Self::InProgress { .. } => false,
            Self::Stopped
            | Self::NoNode
            | Self::Unfinished
            | Self::DeploymentFailed
            | Self::DependencyFailed
            | Self::Alloc(_)
            | Self::Unmeetable(_) => true,
        }
    }
}

/// Judges dependencies on one state.
#[derive(Debug)]
pub struct DependencyChecker<'a> {
    state: &'a State,
    targets: BTreeMap<JobKey, Target<'a>>,
    cost: u64,
}

/// A job that others wait for.
#[derive(Debug)]
struct Target<'a> {
    key: JobKey,
    job: &'a Job,
    progress: BTreeMap<Name, GroupProgress>,
    /// The verdicts so far, by group and condition.
    verdicts: BTreeMap<(&'a str, &'a str), Result<(), Obstacle>>,
}

impl<'a> DependencyChecker<'a> {
    /// Returns a checker that has judged nothing yet.
    #[must_use]
    pub const fn new(state: &'a State) -> Self {
        Self { state, targets: BTreeMap::new(), cost: 0 }
    }

    /// Returns roughly how many dependencies and allocations it has looked at.
    #[must_use]
    pub const fn cost(&self) -> u64 {
        self.cost
    }

    /// Returns the unmet dependencies of all held groups of a job, in the order of its groups.
    pub fn unmet_of_job(&mut self, key: &JobKey) -> Vec<UnmetDependency> {
        let state = self.state;
        let groups = state.held_groups(key).and(state.job(key)).into_iter().flat_map(|job| &job.task_groups);
        groups.flat_map(|group| self.unmet_of_group(key, &group.name)).collect()
    }

    /// Returns the unmet dependencies of a group; none once it has been released.
    pub fn unmet_of_group(&mut self, key: &JobKey, group: &str) -> Vec<UnmetDependency> {
        let Some((job, held)) = self.state.job(key).zip(self.state.held_groups(key)) else {
            return Vec::new();
        };
        if let Some(reason) = held.failed.get(group) {
            return vec![UnmetDependency { group: group.into(), failed: true, reason: Name::clone(reason) }];
        }

        let Some(group) = held.waiting.get(group) else { return Vec::new() };
        let already_met = if held.job_started { job.depends_on.len() } else { 0 };
        job.dependencies_of(group)
            .skip(already_met)
            .filter_map(|dependency| self.unmet(job, group, dependency))
            .collect()
    }

    fn unmet(&mut self, owner: &Job, group: &Name, dependency: &'a Dependency) -> Option<UnmetDependency> {
        let key = JobKey::new(owner.namespace.as_str(), dependency.job_id(owner));
        let obstacle = self.check(owner, dependency, &key).err()?;

        let condition = self.state.job(&key).map(|target| dependency.condition_for(target));
        let goal = match condition.or_else(|| dependency.condition.known()) {
            Some(DependencyCondition::Started) => "start",
            Some(DependencyCondition::Healthy) => "be healthy",
            Some(DependencyCondition::Succeeded) => "succeed",
            None => "run",
        };
        let failed = obstacle.is_final() && owner.kind().is_batch();
        let reason = if failed {
            format!("its dependency {dependency} will not {goal} ({obstacle})")
        } else {
            format!("{dependency} to {goal} ({obstacle})")
        };
        Some(UnmetDependency { group: Name::clone(group), failed, reason: reason.into() })
    }

    fn check(&mut self, owner: &Job, dependency: &'a Dependency, key: &JobKey) -> Result<(), Obstacle> {
        self.cost += 1;
        let state = self.state;
        let job = state.job(key).ok_or(Obstacle::NoJob)?;
        let target = self.targets.entry(key.clone()).or_insert_with(|| {
            let progress = GroupProgress::of_job(state, job);
            self.cost += progress.values().map(|group| group.viable).sum::<u64>();
            Target { key: key.clone(), job, progress, verdicts: BTreeMap::new() }
        });

        let question = (dependency.group.as_str(), dependency.condition.as_str());
        if let Some(verdict) = target.verdicts.get(&question) {
            return *verdict;
        }
        let verdict = target.check(state, owner, dependency);
        target.verdicts.insert(question, verdict);
        verdict
    }
}

impl Target<'_> {
    fn check(&self, state: &State, owner: &Job, dependency: &Dependency) -> Result<(), Obstacle> {
        dependency.check_target(owner, self.job)?;
        let groups = dependency.groups_in(self.job);
        if groups.is_empty() {
            return Err(Obstacle::NoGroup);
        }

        if self.job.stop {
            return self
                .check_groups(state, groups, DependencyCondition::Succeeded)
                .map_err(|_| Obstacle::Stopped);
        }
        self.check_groups(state, groups, dependency.condition_for(self.job)).map_err(|obstacle| {
            if self.deployment_failed(state) { Obstacle::DeploymentFailed } else { obstacle }
        })
    }

    fn check_groups(
        &self,
        state: &State,
        groups: &[TaskGroup],
        condition: DependencyCondition,
    ) -> Result<(), Obstacle> {
        let kind = self.job.kind();
        let (mut met, mut wanted) = (0, 0);
        for group in groups {
            let progress = self.progress.get(group.name.as_str()).copied().unwrap_or_default();
            let count = self.wanted(state, group, &progress);
            if let Some(failure) = progress.failure.filter(|_| kind.is_system() || progress.viable < count) {
                return Err(failure.into());
            }
            if progress.viable < count && self.is_given_up(state, group) {
                return Err(if progress.unfinished > 0 { Obstacle::Unfinished } else { Obstacle::NoNode });
            }
            met += progress.meeting(condition).min(count);
            wanted += count;
        }

        if let Some(held) = state.held_groups(&self.key) {
            if groups.iter().any(|group| held.failed.contains_key(group.name.as_str())) {
                return Err(Obstacle::DependencyFailed);
            }
            if groups.iter().all(|group| held.waiting.contains(group.name.as_str())) {
                return Err(Obstacle::Held);
            }
        }

        if wanted == 0 && !kind.is_batch() {
            Err(Obstacle::NoAllocs)
        } else if met < wanted || self.may_place_more(state) {
            Err(Obstacle::InProgress { met, wanted })
        } else {
            Ok(())
        }
    }

    /// Returns how many allocations of a group have to meet a condition. A node without room delays only a sysbatch job.
    fn wanted(&self, state: &State, group: &TaskGroup, progress: &GroupProgress) -> u64 {
        let count = u64::try_from(group.count).unwrap_or(0);
        match self.job.kind() {
            JobKind::Service | JobKind::Batch => progress.members.unwrap_or(count),
            JobKind::System => progress.viable.max(count),
            JobKind::Sysbatch => {
                (progress.viable + progress.unfinished.max(self.queued(state, group))).max(count)
            }
        }
    }

    /// Returns the allocations of a group that wait for room, or did so when the job was stopped.
    fn queued(&self, state: &State, group: &TaskGroup) -> u64 {
        let queued = if self.job.stop {
            self.last_eval(state).and_then(|eval| eval.queued.get(group.name.as_str()).copied())
        } else {
            let summary = state.job_summary(&self.key).and_then(|summary| summary.groups.get(&group.name));
            summary.map(|summary| summary.queued)
        };
        queued.map_or(0, u64::from)
    }

    /// Returns the last evaluation that completed while the newest version that was to run was current.
    fn last_eval<'s>(&'s self, state: &'s State) -> Option<&'s Eval> {
        let since = state.job_versions(&self.key).rfind(|version| !version.stop)?.job_modify_index;
        let stop = state.job_versions(&self.key).find(|version| version.job_modify_index > since);
        let span = since..stop.map_or(u64::MAX, |version| version.job_modify_index);
        state
            .evals_of_job(&self.key)
            .filter(|eval| eval.status == EvalStatus::Complete && span.contains(&eval.modify_index))
            .max_by_key(|eval| eval.modify_index)
            .map(AsRef::as_ref)
    }

    /// Whether nothing more of a sysbatch group will be placed: it is not rescheduled, and does not wait for new nodes.
    fn is_given_up(&self, state: &State, group: &TaskGroup) -> bool {
        self.job.kind() == JobKind::Sysbatch
            && state.open_evals_of_job(&self.key).next().is_none()
            && state.held_groups(&self.key).is_none_or(|held| !held.contains(&group.name))
            && self.last_eval(state).is_some()
    }

    /// Only the scheduler knows on how many nodes a sysbatch job has to run.
    fn may_place_more(&self, state: &State) -> bool {
        self.job.kind() == JobKind::Sysbatch
            && !self.job.stop
            && state
                .open_evals_of_job(&self.key)
                .any(|eval| eval.status == EvalStatus::Pending && eval.wait_until.is_never())
    }

    fn deployment_failed(&self, state: &State) -> bool {
        state.latest_deployment(&self.key).is_some_and(|deployment| {
            deployment.status == DeploymentStatus::Failed
                && deployment.job_version == self.job.version
                && deployment.job_create_index == self.job.create_index
        })
    }
}
