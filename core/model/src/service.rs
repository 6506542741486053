//! Services that allocations offer under a name, as clients report them and servers keep them.
//!
//! Limits: what a job says of a service is in `model::Service`; this is what became of it on a node.

use serde::{Deserialize, Serialize};

use crate::word::words;
use crate::{AllocId, Name, Timestamp};

/// First characters of the id of every registration; the id of its allocation follows.
pub const SERVICE_ID_PREFIX: &str = "_nomad-task-";

/// Returns the id of a registration. `task` is none for a service of the group.
#[must_use]
pub fn service_id(alloc: AllocId, group: &str, task: Option<&str>, name: &str, port_label: &str) -> String {
    match task {
        Some(task) => format!("{SERVICE_ID_PREFIX}{alloc}-{task}-{name}-{port_label}"),
        None => format!("{SERVICE_ID_PREFIX}{alloc}-group-{group}-{name}-{port_label}"),
    }
}

/// Services of one allocation that are kept at most.
pub const MAX_SERVICES: usize = 256;

/// A service that an allocation offers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceInstance {
    /// Its id, made of the allocation's, the task or group, the name and the port.
    pub id: Name,
    /// Name under which it is found.
    pub name: Name,
    /// Its tags.
    pub tags: Vec<Name>,
    /// Its address; empty without a port.
    pub address: Name,
    /// Its port; 0 for none.
    pub port: u16,
    /// The results of its checks. Clients up to 0.2 report none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checks: Vec<CheckReport>,
    /// The proxy through which the mesh reaches it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mesh: Option<MeshEndpoint>,
}

impl ServiceInstance {
    /// Returns the worst result of its checks. An instance without checks is passing.
    #[must_use]
    pub fn health(&self) -> ServiceHealth {
        self.checks.iter().map(|check| check.health).max().unwrap_or(ServiceHealth::Passing)
    }

    /// Says which of its checks fails, if one does.
    #[must_use]
    pub fn failing_check(&self) -> Option<String> {
        let check = self.checks.iter().find(|check| check.health == ServiceHealth::Critical)?;
        // A check without a name of its own is named after its service.
        let is_unnamed = check.name.starts_with("service: ");
        let name = if is_unnamed { "the check".to_owned() } else { format!("check {:?}", check.name) };
        Some(format!("{name} of service {:?} fails", self.name))
    }

    /// Whether both are the same registration, whatever their checks say.
    #[must_use]
    pub fn is_registered_as(&self, other: &Self) -> bool {
        let Self { id, name, tags, address, port, checks: _, mesh } = self;
        (id, name, tags, address, port, mesh)
            == (&other.id, &other.name, &other.tags, &other.address, &other.port, &other.mesh)
    }
}

words! {
    /// The health of a check or of a service instance, from best to worst.
    ServiceHealth {
        /// It works.
        Passing = "passing",
        /// It works, but warns.
        Warning = "warning",
        /// There is no result yet.
        Pending = "pending",
        /// It fails, or its node cannot be reached.
        Critical = "critical",
    }
}

impl ServiceHealth {
    /// Whether DNS and upstreams hand out an instance with this health.
    #[must_use]
    pub const fn gets_traffic(self) -> bool {
        matches!(self, Self::Passing | Self::Warning)
    }
}

/// A check as the servers know it. Its output stays on the client, since it changes with every run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckReport {
    /// Its name in the job.
    pub name: Name,
    /// Its result.
    pub health: ServiceHealth,
}

/// The port at which a sidecar or a terminating gateway accepts mutual TLS.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeshEndpoint {
    /// The host's address.
    pub address: Name,
    /// The host's port.
    pub port: u16,
    /// The services behind it: a sidecar's own, or those that a gateway links.
    pub services: Vec<Name>,
}

/// A service as the servers keep it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceRegistration {
    /// The instance as its client reported it.
    pub instance: ServiceInstance,
    /// Index at which it was registered.
    pub create_index: u64,
    /// Index of its last change.
    pub modify_index: u64,
    /// The last recovery of each check that has failed since its allocation was up. Servers up to 0.3 keep none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recoveries: Vec<CheckRecovery>,
}

/// The return of a failing check to a result that gets traffic.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CheckRecovery {
    /// The check's position in its instance.
    pub position: usize,
    /// The time at which the servers learnt of it.
    pub time: Timestamp,
}
