//! Rights of a token that was resolved, as answers to the capabilities of routes.

use acl::Level;
use primitives::Timestamp;

use super::{Capability, On, Permit};

/// The rights and identity that a token resolves to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Access {
    /// Its permissions.
    pub permit: acl::Permit,
    /// Public id of the token; empty for anonymous callers and workloads.
    pub accessor: String,
    /// The time at which it expires.
    pub ends: Option<Timestamp>,
}

impl Access {
    /// Tells whether the token may have a capability on some object.
    pub(super) fn allows_anywhere(&self, capability: Capability) -> bool {
        if let Capability::Variables(name) = capability {
            self.permit.on_any_variable(name)
        } else if let Capability::NodePool(name) = capability {
            self.permit.on_any_node_pool(name)
        } else {
            self.allows(capability, On::AnyNamespace)
        }
    }
}

impl Permit for Access {
    fn allows(&self, capability: Capability, on: On<'_>) -> bool {
        let permit = &self.permit;
        match (capability, on) {
            (Capability::Management, _) => permit.is_management(),
            (Capability::AnyToken, On::Namespace(namespace)) => permit.sees_namespace(namespace),
            (Capability::AnyToken, _) => true,
            (Capability::Namespace(name), On::Namespace(namespace)) => permit.in_namespace(namespace, name),
            (Capability::Namespace(name), On::AnyNamespace) => permit.in_any_namespace(name),
            (Capability::Services, On::Namespace(namespace)) => {
                let own = permit.workload().is_some_and(|workload| workload.namespace == namespace);
                own || permit.in_namespace(namespace, "read-job")
            }
            (Capability::Services, On::AnyNamespace) => {
                permit.workload().is_some() || permit.in_any_namespace("read-job")
            }
            (Capability::NodeRead, _) => permit.on_node(Level::Read),
            (Capability::NodeWrite, _) => permit.on_node(Level::Write),
            (Capability::AgentRead, _) => permit.on_agent(Level::Read),
            (Capability::AgentWrite, _) => permit.on_agent(Level::Write),
            (Capability::OperatorRead, _) => permit.on_operator(Level::Read),
            (Capability::OperatorWrite, _) => permit.on_operator(Level::Write),
            (Capability::QuotaRead, _) => permit.on_quota(Level::Read),
            (Capability::QuotaWrite, _) => permit.on_quota(Level::Write),
            (Capability::Operator(name), _) => permit.as_operator(name),
            (Capability::Plugin("list"), _) => permit.on_plugin(Level::List),
            (Capability::Plugin(_), _) => permit.on_plugin(Level::Read),
            (Capability::NodePool(name), On::NodePool(pool)) => permit.on_node_pool(pool, name),
            (Capability::Variables(name), On::Variables { namespace, path }) => {
                permit.on_variable(namespace, path, name)
            }
            (Capability::HostVolume(name), On::HostVolume(volume)) => permit.on_host_volume(volume, name),
            // What has a place is not allowed everywhere because it is allowed somewhere.
            (
                Capability::Namespace(_)
                | Capability::Services
                | Capability::NodePool(_)
                | Capability::HostVolume(_)
                | Capability::Variables(_),
                _,
            ) => permit.is_management(),
        }
    }

    fn access(&self) -> Option<&Access> {
        Some(self)
    }
}
