//! Ranges of tables in the orders of the API's lists, so that a page is found without walking to it.

use std::cmp::Reverse;
use std::ops::Bound;
use std::sync::Arc;

use imbl::OrdMap;
use model::{
    AclBindingRule, AclRole, AclToken, Alloc, AllocId, Deployment, DeploymentId, DynamicVolume, Eval, EvalId,
    Job, JobKey, Name, Namespace, Node, NodeId, NodePool, Quota, Variable, VariableKey, VolumeClaim,
};

use super::StoredPolicy;
use crate::State;

/// The bounds of a range of keys.
pub type Span<K> = (Bound<K>, Bound<K>);

impl State {
    /// Allocations by ID.
    pub fn allocs_in(&self, span: Span<AllocId>) -> impl DoubleEndedIterator<Item = &Arc<Alloc>> {
        values_in(&self.allocs, span)
    }

    /// Allocations by the index of their creation, then by ID.
    pub fn allocs_by_creation(
        &self,
        span: Span<(u64, AllocId)>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Alloc>> {
        self.orders.allocs.range(span).filter_map(|(_, id)| self.allocs.get(&id))
    }

    /// Evaluations by ID.
    pub fn evals_in(&self, span: Span<EvalId>) -> impl DoubleEndedIterator<Item = &Arc<Eval>> {
        values_in(&self.evals, span)
    }

    /// Evaluations by the index of their creation, then by ID.
    pub fn evals_by_creation(
        &self,
        span: Span<(u64, EvalId)>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Eval>> {
        self.orders.evals.range(span).filter_map(|(_, id)| self.evals.get(&id))
    }

    /// Deployments by ID.
    pub fn deployments_in(
        &self,
        span: Span<DeploymentId>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Deployment>> {
        values_in(&self.deployments, span)
    }

    /// Deployments by the index of their creation, then by ID.
    pub fn deployments_by_creation(
        &self,
        span: Span<(u64, DeploymentId)>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Deployment>> {
        self.orders.deployments.range(span).filter_map(|(_, id)| self.deployments.get(&id))
    }

    /// Nodes by ID.
    pub fn nodes_in(&self, span: Span<NodeId>) -> impl DoubleEndedIterator<Item = &Arc<Node>> {
        values_in(&self.nodes, span)
    }

    /// Jobs by namespace and ID.
    pub fn jobs_in(&self, span: Span<JobKey>) -> impl DoubleEndedIterator<Item = &Arc<Job>> {
        values_in(&self.jobs, span)
    }

    /// Jobs by the index of their last change, the newest first, then by namespace and ID.
    pub fn jobs_by_change(
        &self,
        span: Span<(Reverse<u64>, JobKey)>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Job>> {
        self.orders.jobs.range(span).filter_map(|(_, key)| self.jobs.get(key))
    }

    /// Variables by namespace and path.
    pub fn variables_in(&self, span: Span<VariableKey>) -> impl DoubleEndedIterator<Item = &Arc<Variable>> {
        values_in(&self.variables, span)
    }

    /// Namespaces by name.
    pub fn namespaces_in(&self, span: Span<Name>) -> impl DoubleEndedIterator<Item = &Arc<Namespace>> {
        values_in(&self.namespaces, span)
    }

    /// Node pools by name.
    pub fn node_pools_in(&self, span: Span<Name>) -> impl DoubleEndedIterator<Item = &Arc<NodePool>> {
        values_in(&self.node_pools, span)
    }

    /// Quotas by name.
    pub fn quotas_in(&self, span: Span<Name>) -> impl DoubleEndedIterator<Item = &Arc<Quota>> {
        values_in(&self.quotas, span)
    }

    /// Host volumes by ID.
    pub fn volumes_in(&self, span: Span<Name>) -> impl DoubleEndedIterator<Item = &Arc<DynamicVolume>> {
        values_in(&self.volumes, span)
    }

    /// Claims on host volumes by ID.
    pub fn volume_claims_in(&self, span: Span<Name>) -> impl DoubleEndedIterator<Item = &Arc<VolumeClaim>> {
        values_in(&self.volume_claims, span)
    }

    /// ACL policies by name.
    pub fn acl_policies_in(&self, span: Span<Name>) -> impl DoubleEndedIterator<Item = &Arc<StoredPolicy>> {
        values_in(&self.acl.policies, span)
    }

    /// ACL roles by ID.
    pub fn acl_roles_in(&self, span: Span<Name>) -> impl DoubleEndedIterator<Item = &Arc<AclRole>> {
        values_in(&self.acl.roles, span)
    }

    /// Binding rules by ID.
    pub fn acl_binding_rules_in(
        &self,
        span: Span<Name>,
    ) -> impl DoubleEndedIterator<Item = &Arc<AclBindingRule>> {
        values_in(&self.acl.binding_rules, span)
    }

    /// ACL tokens by accessor.
    pub fn acl_tokens_in(&self, span: Span<Name>) -> impl DoubleEndedIterator<Item = &Arc<AclToken>> {
        values_in(&self.acl.tokens, span)
    }

    /// ACL tokens by the index of their creation, then by accessor.
    pub fn acl_tokens_by_creation(
        &self,
        span: Span<(u64, Name)>,
    ) -> impl DoubleEndedIterator<Item = &Arc<AclToken>> {
        self.orders.acl_tokens.range(span).filter_map(|(_, accessor)| self.acl.tokens.get(accessor))
    }
}

pub(super) fn values_in<K: Ord, V>(
    table: &OrdMap<K, V>,
    span: Span<K>,
) -> impl DoubleEndedIterator<Item = &V> {
    table.range(span).map(|(_, value)| value)
}
