//! Secondary indexes for lists that are not in the order of their table's key. They are not stored.

use std::cmp::Reverse;

use imbl::OrdSet;
use model::{AllocId, DeploymentId, EvalId, Job, JobKey, JobStatus, Name};

use crate::State;
use crate::sorted_set::SortedSet;

/// Jobs by their last change, and the others by their creation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Orders {
    pub(super) allocs: SortedSet<(u64, AllocId)>,
    pub(super) evals: SortedSet<(u64, EvalId)>,
    pub(super) deployments: SortedSet<(u64, DeploymentId)>,
    pub(super) acl_tokens: OrdSet<(u64, Name)>,
    pub(super) jobs: OrdSet<(Reverse<u64>, JobKey)>,
    /// Dispatched jobs that may have run and are pending again. It spares a look at all that are queued.
    pub(super) pending_again: OrdSet<JobKey>,
}

impl Orders {
    /// Builds them from the tables, for comparison.
    pub(crate) fn of(state: &State) -> Self {
        Self {
            allocs: sorted(state.allocs().map(|alloc| (alloc.create_index, alloc.id))),
            evals: sorted(state.evals().map(|eval| (eval.create_index, eval.id))),
            deployments: sorted(
                state.deployments().map(|deployment| (deployment.create_index, deployment.id)),
            ),
            acl_tokens: state.acl.tokens.iter().map(|(id, token)| (token.create_index, id.clone())).collect(),
            jobs: state.jobs.iter().map(|(key, job)| (Reverse(job.modify_index), key.clone())).collect(),
            pending_again: state.jobs().filter(|job| is_pending_again(job)).map(|job| job.key()).collect(),
        }
    }

    /// Follows a job that is stored, replaced or forgotten.
    pub(super) fn follow_job(&mut self, key: &JobKey, old: Option<&Job>, new: Option<&Job>) {
        if new.is_some_and(is_pending_again) {
            self.pending_again.insert(key.clone());
        } else if old.is_some_and(is_pending_again) {
            self.pending_again.remove(key);
        }

        let [old, new] = [old, new].map(|job| job.map(|job| (Reverse(job.modify_index), key.clone())));
        if old == new {
            return;
        }
        if let Some(old) = old {
            self.jobs.remove(&old);
        }
        self.jobs.extend(new);
    }
}

impl<Id: Ord + Copy> SortedSet<(u64, Id)> {
    /// Enters a record that was `created` at an index, and `before` at that of the one which it replaces.
    pub(super) fn follow(&mut self, id: Id, before: Option<u64>, created: u64) {
        if before == Some(created) {
            return;
        }
        if let Some(before) = before {
            self.remove((before, id));
        }
        self.insert((created, id));
    }
}

/// A change of status moves only the first of the two indexes.
fn is_pending_again(job: &Job) -> bool {
    job.dispatched
        && !job.stop
        && job.status == JobStatus::Pending.as_str()
        && job.modify_index > job.job_modify_index
}

fn sorted<T: Ord + Copy>(items: impl Iterator<Item = T>) -> SortedSet<T> {
    let mut set = SortedSet::default();
    set.insert_all(&mut Vec::from_iter(items));
    set
}
