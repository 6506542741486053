//! Bulk loading of allocations: their index entries are collected, sorted and inserted together.
//!
//! One by one, each entry would land in another run of each index and miss the processor's cache. Limits: the entries of
//! [`BATCH`] allocations wait at most.

use std::sync::Arc;

use model::{Alloc, AllocId, DeploymentId, EvalId, Job, JobKey, NodeId};

use crate::State;

/// Allocations whose index entries are inserted together.
const BATCH: usize = 32_768;

/// Index entries of allocations that are in their table already. The state is whole again after [`AllocLoader::flush`].
#[derive(Default)]
pub(crate) struct AllocLoader {
    by_creation: Vec<(u64, AllocId)>,
    by_node: Vec<(NodeId, AllocId)>,
    by_eval: Vec<(EvalId, AllocId)>,
    by_deployment: Vec<(DeploymentId, AllocId)>,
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
        self.by_creation.push((alloc.create_index, id));
        self.by_node.push((alloc.node, id));
        self.by_eval.push((alloc.eval, id));
        if !alloc.deployment.is_none() {
            self.by_deployment.push((alloc.deployment, id));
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

    /// Inserts the index entries that wait.
    pub(crate) fn flush(&mut self, state: &mut State, jobs: &[(JobKey, Arc<Job>)]) {
        state.orders.allocs.insert_all(&mut self.by_creation);
        state.allocs_by_node.insert_all(&mut self.by_node);
        state.allocs_by_eval.insert_all(&mut self.by_eval);
        state.allocs_by_deployment.insert_all(&mut self.by_deployment);
        self.by_job.sort_by_key(|entry| entry.0);
        for of_job in self.by_job.chunk_by(|one, next| one.0 == next.0) {
            let links = state.links_mut(&jobs[of_job[0].0].0);
            links.allocs.insert_all(&mut Vec::from_iter(of_job.iter().map(|&(_, id, _)| id)));
            links.live += of_job.iter().map(|&(_, _, live)| u32::from(live)).sum::<u32>();
        }
        self.by_creation.clear();
        self.by_node.clear();
        self.by_eval.clear();
        self.by_deployment.clear();
        self.by_job.clear();
    }
}
