//! A cursor over the groups of a job, for finding thousands of them by name.
//!
//! Limits: a search takes one or two steps where names come in the order of the job, as they do in plans; else it may
//! go through all groups.

use model::{Job, TaskGroup};

/// Where the last search ended.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct GroupCursor(usize);

impl GroupCursor {
    /// The place of a group in its job.
    pub(crate) fn position(&mut self, job: &Job, name: &str) -> Option<usize> {
        let groups = &job.task_groups;
        let from = self.0.min(groups.len());
        self.0 = (from..groups.len()).chain(0..from).find(|at| groups[*at].name == name)?;
        Some(self.0)
    }

    /// The group of that name.
    pub(crate) fn find<'j>(&mut self, job: &'j Job, name: &str) -> Option<&'j TaskGroup> {
        self.position(job, name).map(|at| &job.task_groups[at])
    }
}
