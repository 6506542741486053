//! Bulk loading of allocations: their index entries are collected, sorted and inserted together.
//!
//! One by one, each entry would land in another leaf of each index and miss the processor's cache. Limits: the entries of
//! [`BATCH`] allocations wait at most.

use std::sync::Arc;

use model::{Alloc, AllocId, Job, JobKey};

use super::alloc::filling;
use crate::State;
use crate::id_set::{AllocIndex, Id, OwnedAlloc};

/// Allocations whose index entries are inserted together.
const BATCH: usize = 32_768;
/// Allocations whose index entries are worth a second thread.
const MANY: usize = 1_024;

/// Index entries of allocations that are in their table already. The state is whole again after [`AllocLoader::flush`].
#[derive(Default)]
pub(crate) struct AllocLoader {
    by_node: Vec<OwnedAlloc>,
    by_eval: Vec<OwnedAlloc>,
    by_deployment: Vec<OwnedAlloc>,
    /// The position of the job version, the allocation, and whether it is live.
    by_job: Vec<(usize, AllocId, bool)>,
}

impl AllocLoader {
    /// Stores an allocation of the job version at position `job` of `jobs`. Returns false if its id is taken; the state is
    /// of no use then.
    pub(crate) fn put(
        &mut self,
        state: &mut State,
        jobs: &[(JobKey, Arc<Job>)],
        job: usize,
        alloc: Alloc,
    ) -> bool {
        let id = alloc.id;
        self.by_node.push((alloc.node.number(), id));
        self.by_eval.push((alloc.eval.number(), id));
        if !alloc.deployment.is_none() {
            self.by_deployment.push((alloc.deployment.number(), id));
        }
        self.by_job.push((job, id, !alloc.is_terminal()));
        state.follow_alloc(None, Some(&alloc));
        state.follow_quota(None, Some(&alloc));
        state.follow_csi(None, Some(&alloc));
        state.follow_failure(None, Some(&alloc));
        let is_new = state.allocs.insert(id, Arc::new(alloc)).is_none();
        if self.by_job.len() >= BATCH {
            self.flush(state, jobs);
        }
        is_new
    }

    /// Inserts the index entries that wait; where they are many, a second thread builds two of the four indexes.
    pub(crate) fn flush(&mut self, state: &mut State, jobs: &[(JobKey, Arc<Job>)]) {
        let Self { by_node, by_eval, by_deployment, by_job } = self;
        let are_many = by_job.len() >= MANY;
        let mut on_nodes = std::mem::take(&mut state.allocs_by_node);
        let mut of_deployments = std::mem::take(&mut state.allocs_by_deployment);
        let mut first_half = || {
            insert_all(&mut on_nodes, by_node);
            insert_all(&mut of_deployments, by_deployment);
        };
        std::thread::scope(|scope| {
            if are_many {
                scope.spawn(first_half);
            } else {
                first_half();
            }
            insert_all(&mut state.allocs_by_eval, by_eval);
            link_all(state, jobs, by_job);
        });
        state.allocs_by_node = on_nodes;
        state.allocs_by_deployment = of_deployments;
    }
}

fn insert_all<Owner: Id>(index: &mut AllocIndex<Owner>, entries: &mut Vec<OwnedAlloc>) {
    sort_by_owner(entries);
    for &(owner, id) in filling(entries.as_slice()) {
        index.insert(Owner::from_number(owner), id);
    }
    entries.clear();
}

/// Allocations come in the order of their ids, so a stable sort by their owner is enough, and owners are few.
fn sort_by_owner(entries: &mut [OwnedAlloc]) {
    entries.sort_by_key(|entry| entry.0);
}

fn link_all(state: &mut State, jobs: &[(JobKey, Arc<Job>)], entries: &mut Vec<(usize, AllocId, bool)>) {
    entries.sort_by_key(|entry| entry.0);
    for of_job in entries.chunk_by(|one, next| one.0 == next.0) {
        let links = state.links_mut(&jobs[of_job[0].0].0);
        for &(_, id, live) in filling(of_job) {
            links.allocs.insert(id);
            links.live += u32::from(live);
        }
    }
    entries.clear();
}
