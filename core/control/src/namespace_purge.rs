//! Garbage collection of a deleted namespace, whose name may go to another team.
//!
//! Limits: uses only commands that every release knows. A job stays until its clients have stopped its tasks.

use std::collections::BTreeSet;

use model::{Eval, EvalStatus, JobKey, JobStatus};
use state::apply::GcBatch;
use state::{Command, State};

use crate::gc::{BATCH, split};

/// Returns the jobs of which a deleted namespace has left any record; none while the namespace exists.
#[must_use]
pub fn leftovers<'a>(state: &'a State, namespace: &str) -> Vec<&'a JobKey> {
    if state.namespace(namespace).is_some() {
        return Vec::new();
    }

    let first = state.next_job_key(Some(&JobKey::new(namespace, "")));
    std::iter::successors(first, |&(key, _)| state.next_job_key(Some(key)))
        .take_while(|&(key, _)| &*key.namespace == namespace)
        .filter(|&(key, records)| records > 0 || state.job(key).is_some())
        .map(|(key, _)| key)
        .collect()
}

/// Returns the commands that forget the leftovers that have ended, whatever their age, tags or dependents.
#[must_use]
pub fn commands(state: &State, namespace: &str) -> Vec<Command> {
    let (mut batch, mut canceled) = (GcBatch::default(), Vec::new());
    let mut needed_parents = BTreeSet::new();
    // Backwards, since children have to go before their parent, whose ID begins theirs.
    for key in leftovers(state, namespace).into_iter().rev() {
        if !has_ended(state, key) || needed_parents.contains(&*key.id) {
            needed_parents.extend(state.job(key).map(|job| job.parent_id.as_str()));
            continue;
        }

        // A purged job's follow-up evaluation may be hours away.
        let open = state.open_evals_of_job(key);
        canceled.extend(open.map(|eval| Eval { status: EvalStatus::Canceled, ..Eval::clone(eval) }));
        batch.allocs.extend(state.allocs_of_job(key).map(|alloc| alloc.id));
        batch.evals.extend(state.evals_of_job(key).map(|eval| eval.id));
        batch.deployments.extend(state.deployments_of_job(key).map(|deployment| deployment.id));
        batch.jobs.push(key.clone());
    }

    let cancellations = canceled.chunks(BATCH).map(|evals| Command::UpsertEvals(evals.to_vec()));
    cancellations.chain(split(&batch).into_iter().map(|(_, command)| command)).collect()
}

fn has_ended(state: &State, key: &JobKey) -> bool {
    let is_dead = match state.job(key) {
        Some(job) => job.status == JobStatus::Dead.as_str(),
        None => state.deployments_of_job(key).all(|deployment| !deployment.status.is_active()),
    };
    is_dead && state.allocs_of_job(key).all(|alloc| state.is_released(alloc) && !state.awaits_own_stop(alloc))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use model::{ClientStatus, DesiredStatus, Job, Timestamp};

    use super::*;

    #[test]
    fn a_job_goes_once_its_namespace_is_deleted_and_its_tasks_have_stopped() {
        let left = |namespace: &str, client: ClientStatus| {
            let job = Arc::new(Job {
                namespace: namespace.to_owned(),
                status: "dead".to_owned(),
                stop: true,
                ..testkit::job("web")
            });
            let node = testkit::node(1);
            let mut alloc = testkit::alloc(&job, 0, &node);
            (alloc.desired, alloc.client) = (DesiredStatus::Stop, client);
            let mut state = state::Builder::new().node(node).job(job).alloc(alloc).build();
            for command in commands(&state, namespace) {
                let _applied = state.apply(state.index + 1, &state::Entry::new(Timestamp(1), command));
            }
            (state.job_count(), state.alloc_count(), leftovers(&state, namespace).len())
        };
        assert_eq!(left("deleted", ClientStatus::Complete), (0, 0, 0));
        assert_eq!(left("deleted", ClientStatus::Running), (1, 1, 1));
        assert_eq!(left("default", ClientStatus::Complete), (1, 1, 0));
    }
}
