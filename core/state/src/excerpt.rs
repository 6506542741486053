//! The records that one entry changed, apart from all others: what can be shown of it long after.
//!
//! A snapshot is free while it is the newest. Later it keeps alive whatever was replaced since, which after a few large
//! plans is every index of every allocation.

use std::sync::{Arc, LazyLock};

use imbl::OrdMap;

use crate::apply::AclChange;
use crate::{Change, Snapshot, State};

/// What every excerpt begins with. There is one for each entry, and a copy shares all that a new state would allocate.
static BLANK: LazyLock<State> = LazyLock::new(State::new);

impl State {
    /// A state that has the records which `changes` name, as they are in this one, and no others. Allocations are in the
    /// changes themselves.
    #[must_use]
    pub fn excerpt(&self, changes: &[Change]) -> Snapshot {
        let mut excerpt = Self { index: self.index, base: self.base, now: self.now, ..Self::clone(&BLANK) };
        for change in changes {
            excerpt.take_over(self, change);
        }
        Arc::new(excerpt)
    }

    /// A state that has the records which `changes` removed, as they are in this one; `after` has the changes. None if
    /// nothing was removed.
    #[must_use]
    pub fn excerpt_of_removed(&self, after: &Self, changes: &[Change]) -> Option<Snapshot> {
        let removed: Vec<Change> = changes.iter().filter(|change| after.lacks(change)).cloned().collect();
        (!removed.is_empty()).then(|| self.excerpt(&removed))
    }

    /// Whether a change removed its record.
    fn lacks(&self, change: &Change) -> bool {
        match change {
            Change::JobRemoved(_) | Change::NodeRemoved(_) => true,
            Change::NodePool(name) => !self.node_pools.contains_key(name),
            Change::Variable(key) => !self.variables.contains_key(key),
            Change::Volume(id) => !self.volumes.contains_key(id),
            Change::CsiVolume((namespace, id)) => self.csi().volume(namespace, id).is_none(),
            Change::Acl(change) => match change {
                AclChange::Policy(name) => !self.acl.policies.contains_key(name),
                AclChange::Role(id) => !self.acl.roles.contains_key(id),
                AclChange::Token(accessor) => !self.acl.tokens.contains_key(accessor),
                AclChange::AuthMethod(name) => !self.acl.auth_methods.contains_key(name),
                AclChange::BindingRule(id) => !self.acl.binding_rules.contains_key(id),
            },
            Change::Job(_)
            | Change::Eval(_)
            | Change::Deployment(_)
            | Change::Node(_)
            | Change::Quota(_)
            | Change::Service(_)
            | Change::Alloc { .. }
            | Change::Table(_)
            | Change::Summary(_)
            | Change::EvalRemoved(_)
            | Change::AllocRemoved { .. }
            | Change::DeploymentRemoved(_)
            | Change::Namespace(_)
            | Change::LockRenewed(_)
            | Change::RestartDue(_)
            | Change::Rebalance
            | Change::Config => false,
        }
    }

    fn take_over(&mut self, from: &Self, change: &Change) {
        match change {
            Change::Job(key) | Change::JobRemoved(key) => copy(&from.jobs, &mut self.jobs, key),
            Change::Eval(id) => copy(&from.evals, &mut self.evals, id),
            Change::Deployment(id) => copy(&from.deployments, &mut self.deployments, id),
            Change::Node(id) | Change::NodeRemoved(id) => {
                copy(&from.nodes, &mut self.nodes, id);
                // A node is shown with the index of its last allocation update.
                if let Some(last) = from.allocs_on_node(*id).max_by_key(|alloc| alloc.modify_index) {
                    self.allocs.insert(last.id, Arc::clone(last));
                    self.allocs_by_node.insert(*id, last.id);
                }
            }
            Change::NodePool(name) => copy(&from.node_pools, &mut self.node_pools, name),
            Change::Variable(key) => copy(&from.variables, &mut self.variables, key),
            Change::Volume(id) => copy(&from.volumes, &mut self.volumes, id),
            Change::Quota(name) => copy(&from.quotas, &mut self.quotas, name),
            Change::CsiVolume((namespace, id)) => {
                from.csi()
                    .volume(namespace, id)
                    .into_iter()
                    .for_each(|one| self.put_csi_volume(Arc::clone(one)));
            }
            Change::Acl(change) => self.take_over_acl(from, change),
            // A service is shown with the datacenter of its node.
            Change::Service(change) => copy(&from.nodes, &mut self.nodes, &change.node),
            // An allocation comes with its change.
            Change::Alloc { .. }
            | Change::Table(_)
            | Change::Summary(_)
            | Change::EvalRemoved(_)
            | Change::AllocRemoved { .. }
            | Change::DeploymentRemoved(_)
            | Change::Namespace(_)
            | Change::LockRenewed(_)
            | Change::RestartDue(_)
            | Change::Rebalance
            | Change::Config => {}
        }
    }

    fn take_over_acl(&mut self, from: &Self, change: &AclChange) {
        let (from, to) = (&from.acl, &mut self.acl);
        match change {
            AclChange::Policy(name) => copy(&from.policies, &mut to.policies, name),
            AclChange::Role(id) => copy(&from.roles, &mut to.roles, id),
            AclChange::Token(accessor) => {
                copy(&from.tokens, &mut to.tokens, accessor);
                // A token is shown with the names of its roles.
                let links = from.tokens.get(accessor).into_iter().flat_map(|token| &token.roles);
                links.for_each(|link| copy(&from.roles, &mut to.roles, &Arc::from(link.id.as_str())));
            }
            AclChange::AuthMethod(name) => copy(&from.auth_methods, &mut to.auth_methods, name),
            AclChange::BindingRule(id) => copy(&from.binding_rules, &mut to.binding_rules, id),
        }
    }
}

/// Copies an entry, if it is there.
fn copy<K: Ord + Clone, V>(from: &OrdMap<K, Arc<V>>, to: &mut OrdMap<K, Arc<V>>, key: &K) {
    if let Some(record) = from.get(key) {
        to.insert(key.clone(), Arc::clone(record));
    }
}
