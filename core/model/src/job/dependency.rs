//! The `depends_on` block: a condition that another job or group has to meet before a group is first placed.

use crate::document;
use crate::document::Choice;
use crate::document::key;
use crate::word::words;
use crate::{Job, JobKind, TaskGroup};

document! {
    /// A job or group to wait for.
    Dependency / DependencyDraft {
        /// ID of a job in the same namespace; this job by default.
        job: String = "Job" val show => key("job"),
        /// Name of one group of that job; all its groups by default.
        group: String = "Group" val show => key("group"),
        /// State that all those allocations must reach; by default `succeeded` for batch and sysbatch jobs, and
        /// `healthy` for others.
        condition: Choice<DependencyCondition> = "Condition" val show => key("condition"),
    }
}

words! {
    /// The state that all allocations of a dependency have to reach. Each implies those before it.
    DependencyCondition {
        /// Their main tasks have started.
        Started = "started",
        /// Their clients have found them healthy.
        Healthy = "healthy",
        /// They have finished their work.
        Succeeded = "succeeded",
    }
}

/// The reason that a job can never meet a condition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum UnmeetableError {
    /// Only its children have allocations.
    #[error("a periodic or parameterized job has no allocations of its own")]
    Parent,
    /// It is not batch work.
    #[error("a {0} job never finishes, so use \"started\" or \"healthy\"")]
    NeverFinishes(JobKind),
    /// Clients do not report the checks of batch work.
    #[error("the checks of batch work cannot be awaited, so use \"started\" or \"succeeded\"")]
    BatchChecks,
}

impl Dependency {
    /// Returns the ID of the job that it refers to when it stands in `owner`. In a child, the parent's ID means the child.
    #[must_use]
    pub fn job_id<'a>(&'a self, owner: &'a Job) -> &'a str {
        let suffix = owner.id.strip_prefix(&self.job).filter(|_| !owner.parent_id.is_empty());
        let names_parent =
            suffix.is_some_and(|suffix| suffix.starts_with("/dispatch-") || suffix.starts_with("/periodic-"));
        if self.job.is_empty() || names_parent { &owner.id } else { &self.job }
    }

    /// Returns the group that it names, or `None` for a whole job.
    #[must_use]
    pub fn group_name(&self) -> Option<&str> {
        (!self.group.is_empty()).then_some(self.group.as_str())
    }

    /// Returns its condition, which defaults to the last state that `target` can reach.
    #[must_use]
    pub fn condition_for(&self, target: &Job) -> DependencyCondition {
        let default = if target.kind().is_batch() {
            DependencyCondition::Succeeded
        } else {
            DependencyCondition::Healthy
        };
        self.condition.known().unwrap_or(default)
    }

    /// Returns the groups of `target` that it refers to; none if the named one does not exist.
    #[must_use]
    pub fn groups_in<'a>(&self, target: &'a Job) -> &'a [TaskGroup] {
        match self.group_name() {
            Some(name) => target.group(name).map(std::slice::from_ref).unwrap_or_default(),
            None => target.task_groups.as_slice(),
        }
    }

    /// Checks that `target` is able to meet the condition for `owner`.
    ///
    /// # Errors
    /// The condition does not apply to that kind of job.
    pub fn check_target(&self, owner: &Job, target: &Job) -> Result<(), UnmeetableError> {
        if target.is_parent() && target.id != owner.id {
            return Err(UnmeetableError::Parent);
        }

        let kind = target.kind();
        match self.condition_for(target) {
            DependencyCondition::Succeeded if !kind.is_batch() => Err(UnmeetableError::NeverFinishes(kind)),
            DependencyCondition::Healthy
                if kind.is_batch() && self.groups_in(target).iter().any(has_checks) =>
            {
                Err(UnmeetableError::BatchChecks)
            }
            DependencyCondition::Started | DependencyCondition::Healthy | DependencyCondition::Succeeded => {
                Ok(())
            }
        }
    }
}

impl std::fmt::Display for Dependency {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match (self.job.as_str(), self.group.as_str()) {
            (job, "") => write!(f, "job {job:?}"),
            ("", group) => write!(f, "group {group:?}"),
            (job, group) => write!(f, "group {group:?} of job {job:?}"),
        }
    }
}

impl Job {
    /// Returns its own `depends_on` blocks and those of its groups.
    pub fn dependencies(&self) -> impl Iterator<Item = &Dependency> {
        self.depends_on.iter().chain(self.task_groups.iter().flat_map(|group| &group.depends_on))
    }

    /// Whether it or one of its groups has a `depends_on` block.
    #[must_use]
    pub fn has_dependencies(&self) -> bool {
        self.dependencies().next().is_some()
    }

    /// Returns the `depends_on` blocks that apply to one of its groups, its own first.
    pub fn dependencies_of<'a>(&'a self, group: &str) -> impl Iterator<Item = &'a Dependency> + use<'a> {
        self.group(group).into_iter().flat_map(|group| self.depends_on.iter().chain(&group.depends_on))
    }

    /// Whether any `depends_on` block applies to one of its groups.
    #[must_use]
    pub fn is_dependent(&self, group: &str) -> bool {
        self.dependencies_of(group).next().is_some()
    }

    /// Whether its groups wait for each other, and for no other job once the first has started.
    #[must_use]
    pub fn is_pipeline(&self) -> bool {
        let mut dependencies = self.task_groups.iter().flat_map(|group| &group.depends_on).peekable();
        dependencies.peek().is_some() && dependencies.all(|dependency| dependency.job_id(self) == self.id)
    }
}

fn has_checks(group: &TaskGroup) -> bool {
    let mut services = group.services.iter().chain(group.tasks.iter().flat_map(|task| &task.services));
    services.any(|service| !service.checks.is_empty())
}
