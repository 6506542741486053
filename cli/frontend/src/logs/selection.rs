//! The choice of tasks whose output is shown.

use std::collections::BTreeMap;

use api::view::{AllocStub, JobView, TaskGroupView, TaskStateView};

use super::{Streams, Tail};
use crate::CommandError;

/// A filter on tasks and their output. The default selects everything.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    pub job: Option<String>,
    pub group: Option<String>,
    pub task: Option<String>,
    pub streams: Streams,
    /// Applies to tasks that have already started; later ones are shown from their beginning.
    pub tail: Option<Tail>,
}

impl Selection {
    /// Returns the selected tasks of an allocation that may have written something.
    pub fn started_tasks<'a>(&'a self, alloc: &'a AllocStub) -> impl Iterator<Item = &'a String> {
        self.tasks(alloc)
            .filter(|(_, state)| state.state != "pending" || state.restarts > 0)
            .map(|(name, _)| name)
    }

    /// Returns the allocations that are of interest now.
    ///
    /// Of a job, these are the live ones and those that ended by themselves and have no replacement, or all if none runs.
    #[must_use]
    pub fn current<'a>(&self, allocs: &'a [AllocStub]) -> Vec<&'a AllocStub> {
        let mut current: Vec<_> = allocs.iter().filter(|alloc| self.has_group(&alloc.task_group)).collect();
        current.sort_by_key(|alloc| (alloc.create_index, alloc.name.clone()));

        if self.job.is_none() {
            current.retain(|alloc| !has_ended(alloc));
        } else if current.iter().any(|alloc| alloc.client_status == "running") {
            let newest: BTreeMap<&str, u64> =
                current.iter().map(|&alloc| (alloc.name.as_str(), alloc.create_index)).collect();
            current.retain(|alloc| {
                let ended_by_itself = alloc.desired_status == "run" || alloc.client_status == "failed";
                !has_ended(alloc) || (ended_by_itself && newest[alloc.name.as_str()] == alloc.create_index)
            });
        }
        current
    }

    /// The error for a job without any selected task.
    #[must_use]
    pub fn no_match(&self) -> CommandError {
        CommandError::not_found(format!(
            "No matching tasks of job {:?} found",
            self.job.as_deref().unwrap_or_default()
        ))
    }

    /// Whether selected tasks of a job may still start.
    pub(super) fn expects_more(&self, job: &JobView, allocs: &[AllocStub]) -> bool {
        let is_parent =
            job.parent_id.is_empty() && (job.periodic.is_some() || job.parameterized_job.is_some());
        if job.status == "dead" || job.stop || is_parent {
            return false;
        }

        let mut groups = job.task_groups.iter().filter(|group| {
            self.has_group(&group.name) && group.tasks.iter().any(|task| self.has_task(&task.name))
        });
        groups.any(|group| !self.has_succeeded(job, group, allocs))
    }

    /// Whether the selected tasks of a group have run to their end in all its instances.
    fn has_succeeded(&self, job: &JobView, group: &TaskGroupView, allocs: &[AllocStub]) -> bool {
        let is_done = |alloc: &&AllocStub| {
            let is_wanted = alloc.task_group == group.name
                && alloc.job_version == job.version
                && alloc.desired_status == "run";
            // The allocation of a service is replaced however it ends.
            let is_final = alloc.client_status == "running"
                || (alloc.client_status == "complete" && job.job_type == "batch");
            is_wanted
                && is_final
                && self.tasks(alloc).all(|(_, state)| state.state == "dead" && !state.failed)
        };
        allocs.iter().filter(is_done).count() >= usize::try_from(group.count).unwrap_or(0)
    }

    /// Returns the selected tasks of an allocation.
    pub fn tasks<'a>(
        &'a self,
        alloc: &'a AllocStub,
    ) -> impl Iterator<Item = (&'a String, &'a TaskStateView)> {
        alloc.task_states.iter().filter(|(name, _)| self.has_group(&alloc.task_group) && self.has_task(name))
    }

    fn has_group(&self, name: &str) -> bool {
        self.group.as_deref().is_none_or(|group| group == name)
    }

    fn has_task(&self, name: &str) -> bool {
        self.task.as_deref().is_none_or(|task| task == name)
    }
}

pub(super) fn has_ended(alloc: &AllocStub) -> bool {
    matches!(alloc.client_status.as_str(), "complete" | "failed" | "lost")
}
