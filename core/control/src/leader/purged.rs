//! Purged jobs: what is left of one disappears as soon as it has ended, as in Nomad.
//!
//! An allocation goes once its client has stopped it, so that its room is not given away before. A lost one with
//! `stop_on_client_after` stays until the end of that wait, since it holds back a new job of the name.
//! Limits: the evaluation that ended the job stays for whoever follows it, with the deployment that it names, and so does a lost
//! allocation whose wait ends under a new job; the garbage collection takes these.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{DeploymentId, EvalTrigger, JobKey, Timestamp};
use state::apply::GcBatch;
use state::{Command, State};

use super::Leader;
use super::proposals::Purpose;
use crate::gc::{BATCH, is_eval_of_wait, records_wait};
use crate::server::Action;

impl Leader {
    /// Forgets what has ended of earlier jobs of these names.
    pub(super) fn forget_purged(
        &mut self,
        now: Timestamp,
        keys: &BTreeSet<JobKey>,
        actions: &mut Vec<Action>,
    ) {
        // The restored state may have the job again, and need its allocations.
        if self.snapshot.is_restoring() {
            return;
        }
        let snapshot = Arc::clone(&self.snapshot);
        for command in keys.iter().flat_map(|key| rest_of(&snapshot, key)) {
            self.propose(now, Purpose::Garbage, command, actions);
        }
    }
}

/// The commands that forget what has ended of earlier jobs of this name: allocations first, since others refer to them less.
fn rest_of(state: &State, key: &JobKey) -> Vec<Command> {
    // What belongs to the present job of that name came with it or later.
    let since = state.job(key).map_or(u64::MAX, |job| job.create_index);
    let allocs = state.allocs_of_job(key).filter(|alloc| alloc.client_terminal());
    let allocs = allocs.filter(|alloc| alloc.job.create_index < since && !records_wait(state, alloc));
    let allocs: Vec<_> = allocs.map(|alloc| alloc.id).collect();
    let earlier = || state.evals_of_job(key).filter(|eval| eval.create_index < since);
    let (last, others): (Vec<_>, Vec<_>) =
        earlier().partition(|eval| eval.trigger == EvalTrigger::JobDeregister);
    let followed: BTreeSet<DeploymentId> = last.iter().map(|eval| eval.deployment).collect();
    let evals = others.into_iter().filter(|eval| eval.status.is_terminal() && !is_eval_of_wait(state, eval));
    let evals = evals.map(|eval| eval.id).collect();
    let deployments = state.deployments_of_job(key).filter(|one| one.job_create_index < since);
    let deployments = deployments.filter(|one| !one.status.is_active() && !followed.contains(&one.id));
    let rest = GcBatch { evals, deployments: deployments.map(|one| one.id).collect(), ..GcBatch::default() };
    let ended = allocs.chunks(BATCH).map(|ids| GcBatch { allocs: ids.to_vec(), ..GcBatch::default() });
    let is_empty = |batch: &GcBatch| batch.evals.is_empty() && batch.deployments.is_empty();
    ended.chain((!is_empty(&rest)).then_some(rest)).map(Command::Gc).collect()
}
