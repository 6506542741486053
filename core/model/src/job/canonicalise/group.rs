//! Defaults of a task group, and what it inherits from its job.
//!
//! Limits: see the parent module.

use super::fill::fill;
use crate::{JobDraft, JobKind, RescheduleDraft, RestartDraft, TaskGroupDraft};

impl TaskGroupDraft {
    /// Fills the group; `job` was filled before.
    pub(super) fn canonicalise(&mut self, job: &JobDraft, job_type: Option<JobKind>) {
        let scaled = self.scaling.as_ref().and_then(|scaling| scaling.min);
        let count = *self.count.get_or_insert(scaled.unwrap_or(1));
        self.scaling.iter_mut().for_each(|scaling| fill(&mut scaling.min, count));
        self.ephemeral_disk.get_or_insert_default();
        self.fill_policies(job, job_type);
        let job_name = job.name.clone().unwrap_or_default();
        let group_name = self.name.clone().unwrap_or_default();
        let base = format!("{job_name}-{group_name}");
        let restart = self.restart.clone().unwrap_or_default();
        for task in self.tasks.iter_mut().flatten() {
            task.canonicalise(&base, &restart);
        }
        for service in self.services.iter_mut().flatten() {
            service.canonicalise(&base);
        }
    }

    fn fill_policies(&mut self, job: &JobDraft, job_type: Option<JobKind>) {
        if let Some(update) = job.update.as_ref().filter(|update| !update.is_nothing()) {
            self.update.get_or_insert_default().inherit(update);
        }
        self.restart.get_or_insert_default().inherit(&RestartDraft::of_type(job_type));
        let never_moves = job_type.is_some_and(JobKind::is_system);
        if !never_moves || self.reschedule.is_some() || job.reschedule.is_some() {
            let reschedule = self.reschedule.get_or_insert_default();
            job.reschedule.iter().for_each(|job| reschedule.inherit(job));
            reschedule.inherit(&RescheduleDraft::of_type(job_type));
        }
        if let Some(migrate) = &job.migrate {
            self.migrate.get_or_insert_default().inherit(migrate);
        }
        if job_type == Some(JobKind::Service) {
            self.migrate.get_or_insert_default();
        }
    }
}
