//! The records that one entry changed, apart from all others: what can be shown of it long after.
//!
//! They are taken while the entry is applied, since the next one may replace them, and cost a lookup and a pointer each. A snapshot
//! for each entry would make every write copy its path through the tables, and keep alive whatever was replaced since.

use std::sync::{Arc, LazyLock};

use model::{
    AclAuthMethod, AclBindingRule, AclRole, AclToken, Alloc, CsiVolume, Deployment, DynamicVolume, Eval, Job,
    Name, Node, NodePool, Variable,
};

use crate::apply::AclChange;
use crate::tables::StoredPolicy;
use crate::{Change, Snapshot, State};

/// What the state of every excerpt begins with. A copy shares all that a new state would allocate.
static BLANK: LazyLock<State> = LazyLock::new(State::new);

/// The records that the event stream shows of one entry. Allocations and services are in its changes instead.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Excerpt {
    written: Vec<Record>,
    removed: Vec<Record>,
}

#[derive(Debug, Clone, PartialEq)]
enum Record {
    Job(Arc<Job>),
    Eval(Arc<Eval>),
    Deployment(Arc<Deployment>),
    Node(Arc<Node>),
    Alloc(Arc<Alloc>),
    NodePool(Arc<NodePool>),
    Variable(Arc<Variable>),
    Volume(Arc<DynamicVolume>),
    CsiVolume(Arc<CsiVolume>),
    Policy(Arc<StoredPolicy>),
    Role(Arc<AclRole>),
    Token(Arc<AclToken>),
    AuthMethod(Arc<AclAuthMethod>),
    BindingRule(Arc<AclBindingRule>),
}

impl Excerpt {
    /// Builds a state that has the records as the entry left them, and no others.
    #[must_use]
    pub fn written(&self) -> Snapshot {
        state_of(&self.written)
    }

    /// Builds a state that has the records which the entry removed, as they last were; none if it removed nothing.
    #[must_use]
    pub fn removed(&self) -> Option<Snapshot> {
        (!self.removed.is_empty()).then(|| state_of(&self.removed))
    }

    pub(crate) fn keep_written(&mut self, after: &State, changes: &[Change]) {
        for change in changes {
            collect(after, change, &mut self.written);
        }
    }

    pub(crate) fn keep_removed(&mut self, before: &State, change: &Change) {
        collect(before, change, &mut self.removed);
    }
}

fn collect(state: &State, change: &Change, records: &mut Vec<Record>) {
    let record = match change {
        Change::Job(key) | Change::JobRemoved(key) => state.job(key).cloned().map(Record::Job),
        Change::Eval(id) => state.eval(*id).cloned().map(Record::Eval),
        Change::Deployment(id) => state.deployment(*id).cloned().map(Record::Deployment),
        Change::Node(id) => {
            // A node is shown with the index of its last allocation update.
            let last = state.allocs_on_node(*id).max_by_key(|alloc| alloc.modify_index);
            records.extend(last.cloned().map(Record::Alloc));
            state.node(*id).cloned().map(Record::Node)
        }
        Change::NodeRemoved(id) => state.node(*id).cloned().map(Record::Node),
        Change::NodePool(name) => state.node_pool(name).cloned().map(Record::NodePool),
        Change::Variable(key) => state.variable(key).cloned().map(Record::Variable),
        Change::Volume(id) => state.volume(id).cloned().map(Record::Volume),
        Change::CsiVolume((namespace, id)) => {
            state.csi().volume(namespace, id).cloned().map(Record::CsiVolume)
        }
        Change::Acl(AclChange::Policy(name)) => state.acl_policy(name).cloned().map(Record::Policy),
        Change::Acl(AclChange::Role(id)) => state.acl_role(id).cloned().map(Record::Role),
        Change::Acl(AclChange::Token(accessor)) => {
            let token = state.acl_token(accessor);
            // A token is shown with the names of its roles.
            let links = token.into_iter().flat_map(|token| &token.roles);
            records.extend(links.filter_map(|link| state.acl_role(&link.id)).cloned().map(Record::Role));
            token.cloned().map(Record::Token)
        }
        Change::Acl(AclChange::AuthMethod(name)) => {
            state.acl_auth_method(name).cloned().map(Record::AuthMethod)
        }
        Change::Acl(AclChange::BindingRule(id)) => {
            state.acl_binding_rule(id).cloned().map(Record::BindingRule)
        }
        // A service is shown with the datacenter of its node.
        Change::Service(change) => state.node(change.node).cloned().map(Record::Node),
        Change::Alloc { .. }
        | Change::Table(_)
        | Change::Summary(_)
        | Change::EvalRemoved(_)
        | Change::AllocRemoved { .. }
        | Change::DeploymentRemoved(_)
        | Change::Namespace(_)
        | Change::Quota(_)
        | Change::LockRenewed(_)
        | Change::RestartDue(_)
        | Change::Rebalance
        | Change::Config => return,
    };
    records.extend(record);
}

fn state_of(records: &[Record]) -> Snapshot {
    let mut state = State::clone(&BLANK);
    let name = |text: &str| Name::from(text);
    for record in records.iter().cloned() {
        match record {
            Record::Job(job) => drop(state.jobs.insert(job.key(), job)),
            Record::Eval(eval) => drop(state.evals.insert(eval.id, eval)),
            Record::Deployment(deployment) => drop(state.deployments.insert(deployment.id, deployment)),
            Record::Node(node) => drop(state.nodes.insert(node.id, node)),
            Record::Alloc(alloc) => {
                state.allocs_by_node.insert(alloc.node, alloc.id);
                state.allocs.insert(alloc.id, alloc);
            }
            Record::NodePool(pool) => drop(state.node_pools.insert(name(&pool.name), pool)),
            Record::Variable(variable) => drop(state.variables.insert(variable.key.clone(), variable)),
            Record::Volume(volume) => drop(state.volumes.insert(name(&volume.id), volume)),
            Record::CsiVolume(volume) => state.put_csi_volume(volume),
            Record::Policy(stored) => drop(state.acl.policies.insert(name(&stored.policy.name), stored)),
            Record::Role(role) => drop(state.acl.roles.insert(name(&role.id), role)),
            Record::Token(token) => drop(state.acl.tokens.insert(name(&token.accessor_id), token)),
            Record::AuthMethod(method) => drop(state.acl.auth_methods.insert(name(&method.name), method)),
            Record::BindingRule(rule) => drop(state.acl.binding_rules.insert(name(&rule.id), rule)),
        }
    }
    Arc::new(state)
}
