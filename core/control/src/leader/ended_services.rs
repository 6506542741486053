//! Evaluations for service and system allocations that ended without one.
//!
//! A client's report normally brings its evaluation along. But one that was accepted just before a snapshot was restored, and
//! is committed just after, was judged on a state that did not want the allocation any more.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, ClientStatus, DesiredStatus, Eval, EvalTrigger, JobKey, Timestamp};
use state::{Command, State};

use super::Leader;
use crate::request::eval_of;
use crate::server::Action;

impl Leader {
    /// Evaluates those of `jobs` that have not been evaluated since an allocation that they still want has ended.
    pub(super) fn replace_ended_services(
        &mut self,
        now: Timestamp,
        jobs: &BTreeSet<JobKey>,
        actions: &mut Vec<Action>,
    ) {
        let snapshot = Arc::clone(&self.snapshot);
        let evals: Vec<Eval> = jobs
            .iter()
            .filter(|key| lacks_evaluation(&snapshot, key))
            .filter_map(|key| snapshot.job(key).filter(|job| !job.stop))
            .map(|job| eval_of(now, self.ids.next_id(), job, EvalTrigger::AllocStop))
            .collect();

        if !evals.is_empty() {
            self.insist(now, Command::UpsertEvals(evals), actions);
        }
    }
}

/// Whether an allocation that has no end of its own is complete, although it is still wanted.
pub(super) fn ended_while_wanted(alloc: &Alloc) -> bool {
    alloc.client == ClientStatus::Complete
        && alloc.desired == DesiredStatus::Run
        && alloc.next.is_none()
        && !alloc.job.kind().is_batch()
}

/// Returns the jobs that a new leader has to check.
pub(super) fn services_with_complete_allocs(state: &State) -> BTreeSet<JobKey> {
    let has_complete_allocs = |key: &JobKey| {
        state.job_summary(key).is_some_and(|summary| summary.groups.values().any(|group| group.complete > 0))
    };
    state
        .jobs()
        .filter(|job| !job.kind().is_batch())
        .map(|job| job.key())
        .filter(has_complete_allocs)
        .collect()
}

fn lacks_evaluation(state: &State, key: &JobKey) -> bool {
    let ends =
        state.allocs_of_job(key).filter(|alloc| ended_while_wanted(alloc)).map(|alloc| alloc.modify_index);
    ends.max().is_some_and(|end| {
        state.evals_of_job(key).all(|eval| eval.create_index < end || eval.records_earlier_time())
    })
}
