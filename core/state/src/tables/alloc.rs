//! Allocations and their indexes: by job, node, evaluation and deployment, and the failing ones of each deployment.

use std::sync::Arc;

use model::{Alloc, AllocId, ClientStatus, DeploymentId, EvalId, JobKey, NodeId};

use crate::alloc_index::AllocIndex;
use crate::sorted_set::SortedSet;
use crate::{State, Table};

impl State {
    /// The allocation of that id.
    #[must_use]
    pub fn alloc(&self, id: AllocId) -> Option<&Arc<Alloc>> {
        self.allocs.get(&id)
    }

    /// Every allocation, by id.
    pub fn allocs(&self) -> impl Iterator<Item = &Arc<Alloc>> {
        self.allocs.values()
    }

    /// The allocations with ids from `first` on, by id.
    pub fn allocs_from(&self, first: AllocId) -> impl Iterator<Item = &Arc<Alloc>> {
        self.allocs.range(first..).map(|(_, alloc)| alloc)
    }

    /// Returns the number of allocations.
    #[must_use]
    pub fn alloc_count(&self) -> usize {
        self.allocs.len()
    }

    /// The allocations of a job, by id.
    pub fn allocs_of_job<'s>(&'s self, key: &JobKey) -> impl Iterator<Item = &'s Arc<Alloc>> + use<'s> {
        let ids = self.job_links.get(key).map(|links| &links.allocs);
        ids.into_iter().flat_map(SortedSet::iter).filter_map(|id| self.allocs.get(&id))
    }

    /// The allocations on a node, by id.
    pub fn allocs_on_node(&self, id: NodeId) -> impl Iterator<Item = &Arc<Alloc>> {
        self.resolve(self.allocs_by_node.of(id))
    }

    /// The allocations that an evaluation placed or changed last, by id.
    pub fn allocs_of_eval(&self, id: EvalId) -> impl Iterator<Item = &Arc<Alloc>> {
        self.resolve(self.allocs_by_eval.of(id))
    }

    /// The allocations of a deployment, by id.
    pub fn allocs_of_deployment(&self, id: DeploymentId) -> impl Iterator<Item = &Arc<Alloc>> {
        self.resolve(self.allocs_by_deployment.of(id))
    }

    /// The allocations of a deployment that failed or were found unhealthy, by id.
    pub fn failing_allocs_of_deployment(&self, id: DeploymentId) -> impl Iterator<Item = &Arc<Alloc>> {
        self.resolve(self.failing_allocs.of(id))
    }

    /// Keeps the indexes of failing and interrupted allocations when one is stored, replaced or forgotten.
    pub(super) fn follow_failure(&mut self, old: Option<&Alloc>, new: Option<&Alloc>) {
        self.follow_interruption(old, new);
        self.follow_downtime(old, new);
        let Some(alloc) = old.or(new) else { return };
        let [old, new] = [old, new].map(|alloc| alloc.map_or(DeploymentId::NONE, fails_in));
        relink(&mut self.failing_allocs, old, new, alloc.id);
    }

    fn resolve<'a>(
        &'a self,
        ids: impl Iterator<Item = AllocId> + 'a,
    ) -> impl Iterator<Item = &'a Arc<Alloc>> {
        ids.filter_map(|id| self.allocs.get(&id))
    }

    /// Stores an allocation of job `key` and keeps indexes and columns. Indexes on the record are the caller's.
    /// Returns the record it replaces.
    pub(crate) fn put_alloc(&mut self, key: &JobKey, alloc: Arc<Alloc>) -> Option<Arc<Alloc>> {
        let (id, node, eval, deployment) = (alloc.id, alloc.node, alloc.eval, alloc.deployment);
        let live = !alloc.is_terminal();
        let old = self.allocs.insert(id, Arc::clone(&alloc));
        self.follow_alloc(old.as_deref(), Some(&alloc));
        self.follow_quota(old.as_deref(), Some(&alloc));
        self.follow_namespace_use(old.as_deref(), Some(&alloc));
        self.follow_csi(old.as_deref(), Some(&alloc));
        self.follow_failure(old.as_deref(), Some(&alloc));
        self.orders.allocs.follow(id, old.as_ref().map(|old| old.create_index), alloc.create_index);
        match &old {
            None => {
                self.allocs_by_node.insert(node, id);
                self.allocs_by_eval.insert(eval, id);
                relink(&mut self.allocs_by_deployment, DeploymentId::NONE, deployment, id);
                let links = self.links_mut(key);
                links.allocs.insert(id);
                links.live += u32::from(live);
            }
            Some(old) => {
                if old.eval != eval {
                    self.allocs_by_eval.remove(old.eval, id);
                    self.allocs_by_eval.insert(eval, id);
                }
                relink(&mut self.allocs_by_deployment, old.deployment, deployment, id);
                if old.is_terminal() == live {
                    let links = self.links_mut(key);
                    links.live = if live { links.live + 1 } else { links.live.saturating_sub(1) };
                }
            }
        }
        self.indexes.set(Table::Allocs, self.index);
        old
    }

    /// Stores new allocations of job `key`, which must not be there yet, table by table: each index is walked
    /// once, in its own order.
    pub(crate) fn put_new_allocs(&mut self, key: &JobKey, mut allocs: Vec<Arc<Alloc>>) {
        if allocs.is_empty() {
            return;
        }
        allocs.sort_unstable_by_key(|alloc| alloc.id);
        self.enter_by_node(allocs, |state, allocs| state.enter_by_id(key, allocs));
        self.indexes.set(Table::Allocs, self.index);
    }

    /// Enters new allocations, which are sorted by id, everywhere but in the columns and the index by node.
    fn enter_by_id(&mut self, key: &JobKey, allocs: &[Arc<Alloc>]) {
        let live = allocs.iter().filter(|alloc| !alloc.is_terminal()).count();
        let links = self.links_mut(key);
        links.allocs.insert_all(&mut Vec::from_iter(allocs.iter().map(|alloc| alloc.id)));
        links.live += u32::try_from(live).unwrap_or(u32::MAX);
        let mut entries: Vec<_> = allocs.iter().map(|alloc| (alloc.eval, alloc.id)).collect();
        self.allocs_by_eval.insert_all(&mut entries);
        let deployed = allocs.iter().filter(|alloc| !alloc.deployment.is_none());
        let mut entries: Vec<_> = deployed.map(|alloc| (alloc.deployment, alloc.id)).collect();
        self.allocs_by_deployment.insert_all(&mut entries);
        self.orders
            .allocs
            .insert_all(&mut Vec::from_iter(allocs.iter().map(|alloc| (alloc.create_index, alloc.id))));
        for alloc in filling(allocs) {
            self.follow_quota(None, Some(alloc));
            self.follow_namespace_use(None, Some(alloc));
            self.follow_csi(None, Some(alloc));
            self.follow_failure(None, Some(alloc));
            self.allocs.insert(alloc.id, Arc::clone(alloc));
        }
    }

    /// Forgets an allocation.
    pub(crate) fn remove_alloc(&mut self, id: AllocId) -> Option<Arc<Alloc>> {
        let removed = self.allocs.remove(&id)?;
        self.follow_alloc(Some(&removed), None);
        self.follow_quota(Some(&removed), None);
        self.follow_namespace_use(Some(&removed), None);
        self.follow_csi(Some(&removed), None);
        self.follow_failure(Some(&removed), None);
        self.orders.allocs.remove((removed.create_index, id));
        self.allocs_by_node.remove(removed.node, id);
        self.allocs_by_eval.remove(removed.eval, id);
        relink(&mut self.allocs_by_deployment, removed.deployment, DeploymentId::NONE, id);
        let key = self.key_of(&removed.job);
        self.unlink(&key, |links| {
            links.allocs.remove(id);
            links.live = links.live.saturating_sub(u32::from(!removed.is_terminal()));
        });
        self.indexes.set(Table::Allocs, self.index);
        Some(removed)
    }
}

/// Sorted records in an order that fills the leaves of a tree: every second one, then those between them. One after the
/// other they would leave every leaf half empty.
fn filling<T>(sorted: &[T]) -> impl Iterator<Item = &T> {
    sorted.iter().step_by(2).chain(sorted.iter().skip(1).step_by(2))
}

/// The deployment of an allocation that failed or was found unhealthy; none for any other.
pub(crate) fn fails_in(alloc: &Alloc) -> DeploymentId {
    let is_unhealthy = alloc.health.is_some_and(|health| health.healthy == Some(false));
    if is_unhealthy || alloc.client == ClientStatus::Failed { alloc.deployment } else { DeploymentId::NONE }
}

/// Moves an allocation from one deployment to another; either may be none.
fn relink(index: &mut AllocIndex<DeploymentId>, old: DeploymentId, new: DeploymentId, id: AllocId) {
    if old == new {
        return;
    }
    if !old.is_none() {
        index.remove(old, id);
    }
    if !new.is_none() {
        index.insert(new, id);
    }
}
