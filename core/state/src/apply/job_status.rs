//! The status of a job follows from its evaluations and allocations.
//!
//! ```text
//!            something to evaluate          an allocation is live
//!   pending ◄──────────────────── dead    ───────────────────────► running
//!      │                           ▲                                  │
//!      └───── nothing is open ─────┴──────── nothing is live ─────────┘
//! ```

use model::{Job, JobKey, JobStatus};

use crate::State;
use crate::tables::{ChildOutcome, parent_of};
use crate::txn::Txn;

impl State {
    /// The status that follows from what there is: parents run until they are stopped; other jobs run while an
    /// allocation is live, wait while an evaluation or a dependency is open, and are dead else. A job of which nothing was
    /// evaluated yet is pending unless something of it was `forgotten`.
    pub(crate) fn derived_status(&self, key: &JobKey, job: &Job, forgotten: bool) -> JobStatus {
        if job.is_parent() {
            return if job.stop { JobStatus::Dead } else { JobStatus::Running };
        }

        let links = self.job_links.get(key);
        if links.is_none_or(|links| links.live == 0) && job.has_dependencies() && !job.stop {
            let goes_on =
                self.awaits_dependencies(key) || links.is_some_and(|links| !links.open_evals.is_empty());
            // Between two steps, a dispatched pipeline keeps its slot of `max_concurrent`.
            let keeps_slot = job.dispatched && job.status == JobStatus::Running.as_str() && job.is_pipeline();
            if goes_on {
                return if keeps_slot { JobStatus::Running } else { JobStatus::Pending };
            }
        }

        let Some(links) = links else {
            let fresh = !forgotten && !job.stop && job.status == JobStatus::Pending.as_str();
            return if fresh { JobStatus::Pending } else { JobStatus::Dead };
        };
        match (links.live, links.open_evals.len()) {
            (1.., _) => JobStatus::Running,
            (0, 1..) => JobStatus::Pending,
            (0, 0) if links.allocs.is_empty() && links.evals.is_empty() && !forgotten && !job.stop => {
                JobStatus::Pending
            }
            (0, 0) => JobStatus::Dead,
        }
    }
}

impl Txn<'_> {
    /// Derives the status of every job that something happened to.
    pub(crate) fn derive_job_statuses(&mut self) {
        while let Some((key, forgotten)) = self.touched.pop_first() {
            let Some(job) = self.state.job(&key) else { continue };
            let status = self.state.derived_status(&key, job, forgotten);
            self.set_job_status(&key, status);
        }
    }

    /// Stores the status of a job if it is another, and counts it in its parent's summary.
    pub(super) fn set_job_status(&mut self, key: &JobKey, status: JobStatus) {
        let Some(job) = self.state.job(key) else { return };
        if job.status == status.as_str() {
            return;
        }
        let mut job = Job::clone(job);
        let old = std::mem::replace(&mut job.status, status.as_str().to_owned());
        job.modify_index = self.index();
        self.count_child(key, &job, Some(&old), Some(status.as_str()));
        if status == JobStatus::Dead {
            self.note_outcome(key, &job);
        }
        self.replace_version(key, job);
    }

    /// Has the parent of a job that has ended keep its outcome.
    fn note_outcome(&mut self, key: &JobKey, job: &Job) {
        let Some(parent) = parent_of(key, job).filter(|parent| self.state.job(parent).is_some()) else {
            return;
        };
        let child = ChildOutcome {
            id: key.id.clone(),
            create_index: job.create_index,
            time: self.now(),
            outcome: self.state.outcome_of(key, job),
        };
        self.state.change_record(&parent, |record| record.children.get_or_insert_default().add(child));
    }
}
