//! Namespaces, node pools, scheduler configuration, the cluster's id.

use std::sync::Arc;

use model::{AutopilotConfig, Name, Namespace, NodePool, QueueConfig, ReplicationSource, SchedulerConfig};

use super::{ApplyError, Change, Reply, Table};
use crate::txn::Txn;

/// The namespace that is always there.
const DEFAULT_NAMESPACE: &str = "default";
/// The node pools that are always there.
const BUILT_IN_POOLS: [&str; 2] = ["all", "default"];

impl Txn<'_> {
    pub(super) fn init_cluster(&mut self, id: &Name, holds: bool, source: Option<&ReplicationSource>) {
        if let Some(source) = source {
            self.state.replication_source = Some(Arc::new(source.clone()));
        }
        if !self.state.cluster_id.is_empty() {
            return;
        }

        self.state.cluster_id = Arc::clone(id);
        if holds {
            Arc::make_mut(&mut self.state.config).queue.get_or_insert_with(QueueConfig::initial);
        }
    }

    pub(super) fn upsert_namespace(&mut self, namespace: &Namespace) -> Result<(), ApplyError> {
        if !namespace.quota.is_empty() && self.state.quota(&namespace.quota).is_none() {
            return Err(ApplyError::QuotaNotFound(Name::from(namespace.quota.as_str())));
        }
        let mut namespace = namespace.clone();
        let known = self.state.namespace(&namespace.name);
        namespace.create_index = known.map_or(self.state.index, |known| known.create_index);
        namespace.modify_index = self.state.index;
        self.changes.push(Change::Namespace(Name::from(namespace.name.as_str())));
        let before = known.map(|known| known.quota.clone()).unwrap_or_default();
        let quota = namespace.quota.clone();
        self.state.put_namespace(namespace);
        if before != quota {
            self.state.recount_quota(&before);
            self.state.recount_quota(&quota);
        }
        Ok(())
    }

    /// Forgets a namespace; one with jobs that are not dead stays.
    pub(super) fn delete_namespace(&mut self, name: &Name) -> Result<(), ApplyError> {
        if &**name == DEFAULT_NAMESPACE {
            return Err(ApplyError::BuiltIn(Arc::clone(name)));
        }
        let Some(quota) = self.state.namespace(name).map(|namespace| namespace.quota.clone()) else {
            return Err(ApplyError::NamespaceNotFound(Arc::clone(name)));
        };
        if self.state.jobs().any(|job| job.namespace.as_str() == &**name && job.status != "dead") {
            return Err(ApplyError::NamespaceInUse(Arc::clone(name)));
        }
        if self.state.variables_below(name, "").next().is_some() {
            return Err(ApplyError::NamespaceHasVariables(Arc::clone(name)));
        }
        if self.state.volumes().any(|volume| volume.namespace == **name) {
            return Err(ApplyError::NamespaceHasVolumes(Arc::clone(name)));
        }
        if self.state.csi().volumes().any(|volume| volume.namespace == **name) {
            return Err(ApplyError::NamespaceHasCsiVolumes(Arc::clone(name)));
        }
        self.state.remove_namespace(name);
        self.state.recount_quota(&quota);
        self.state.forget_namespace_use(name);
        self.forget_intentions_of(name);
        self.changes.push(Change::Namespace(Arc::clone(name)));
        Ok(())
    }

    pub(super) fn upsert_node_pool(&mut self, pool: &NodePool) -> Result<(), ApplyError> {
        if BUILT_IN_POOLS.contains(&pool.name.as_str()) {
            return Err(ApplyError::BuiltIn(Name::from(pool.name.as_str())));
        }
        let mut pool = pool.clone();
        let known = self.state.node_pool(&pool.name);
        pool.create_index = known.map_or(self.state.index, |known| known.create_index);
        pool.modify_index = self.state.index;
        self.store_node_pool(pool);
        Ok(())
    }

    fn store_node_pool(&mut self, pool: NodePool) {
        self.changes.push(Change::NodePool(Name::from(pool.name.as_str())));
        self.state.put_node_pool(pool);
    }

    /// Creates the pool of a node that registers, if it is new.
    pub(super) fn ensure_node_pool(&mut self, name: &str) {
        if self.state.node_pool(name).is_none() {
            let index = self.index();
            self.store_node_pool(NodePool {
                name: name.to_owned(),
                create_index: index,
                modify_index: index,
                ..NodePool::default()
            });
        }
    }

    /// Forgets a node pool; one with nodes, or with jobs that are not dead, stays.
    pub(super) fn delete_node_pool(&mut self, name: &Name) -> Result<(), ApplyError> {
        if BUILT_IN_POOLS.contains(&&**name) {
            return Err(ApplyError::BuiltIn(Arc::clone(name)));
        }
        if self.state.node_pool(name).is_none() {
            return Err(ApplyError::NodePoolNotFound(Arc::clone(name)));
        }
        let by_node = self.state.nodes().any(|node| node.pool == *name);
        let by_job = self.state.jobs().any(|job| job.node_pool.as_str() == &**name && job.status != "dead");
        if by_node || by_job {
            return Err(ApplyError::NodePoolInUse(Arc::clone(name)));
        }
        self.will_remove(Change::NodePool(Arc::clone(name)));
        self.state.remove_node_pool(name);
        Ok(())
    }

    /// Sets the configuration of the autopilot; with `cas`, only if it was last changed at that index.
    pub(super) fn set_autopilot_config(&mut self, config: &AutopilotConfig, cas: Option<u64>) -> Reply {
        let known = Arc::clone(&self.state.autopilot);
        if cas.is_some_and(|index| index != known.modify_index) {
            return Reply::Set(false);
        }
        let index = self.index();
        let create_index = if known.create_index == 0 { index } else { known.create_index };
        self.state.autopilot =
            Arc::new(AutopilotConfig { create_index, modify_index: index, ..config.clone() });
        Reply::Set(true)
    }

    /// Sets the configuration; with `cas`, only if it was last changed at that index.
    pub(super) fn set_scheduler_config(&mut self, config: &SchedulerConfig, cas: Option<u64>) -> Reply {
        let known = Arc::clone(&self.state.config);
        if cas.is_some_and(|index| index != known.modify_index) {
            return Reply::Set(false);
        }
        let index = self.index();
        let mut config = config.clone();
        config.create_index = if known.create_index == 0 { index } else { known.create_index };
        config.modify_index = index;
        config.queue = config.queue.or_else(|| known.queue.clone());
        self.state.config = Arc::new(config);
        if self.state.config.queue().fair_share != known.queue().fair_share {
            self.state.reset_namespace_uses();
        }
        self.state.indexes.set(Table::Config, index);
        self.changes.push(Change::Config);
        if cas.is_some() { Reply::Set(true) } else { Reply::Done }
    }
}
