//! Nodes: whole, and as lists show them.

use std::collections::BTreeMap;

use model::{Name, Node, NodeId, NodeResources, Reserved};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use state::State;

use super::node_csi::{NodeCsiControllers, NodeCsiPlugins};
use super::node_parts::{
    ActiveDrain, DrainRecord, NodeDrivers, NodeEvents, NodeHostNetworks, NodeHostVolumes,
};
use super::node_resources::{NodeCapacity, NodeReservation};
use super::{Lazy, Text};

/// A machine that runs allocations. Its secret is never shown.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct NodeDetails<'a> {
    attributes: &'a BTreeMap<Name, Name>,
    #[serde(rename = "CSIControllerPlugins")]
    csi_controller_plugins: Lazy<'a, Node, NodeCsiControllers<'a>>,
    #[serde(rename = "CSINodePlugins")]
    csi_node_plugins: Lazy<'a, Node, NodeCsiPlugins<'a>>,
    cgroup_parent: &'a str,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    conditions: Vec<api::view::ConditionView>,
    computed_class: ComputedClass,
    create_index: u64,
    datacenter: &'a str,
    drain: bool,
    drain_strategy: Option<ActiveDrain>,
    drivers: Lazy<'a, Node, NodeDrivers<'a>>,
    events: Lazy<'a, Node, NodeEvents<'a>>,
    #[serde(rename = "GCVolumesOnNodeGC")]
    gc_volumes_on_node_gc: bool,
    #[serde(rename = "HTTPAddr")]
    http_addr: &'a str,
    host_networks: Lazy<'a, Node, NodeHostNetworks<'a>>,
    host_volumes: Lazy<'a, Node, NodeHostVolumes<'a>>,
    #[serde(rename = "ID")]
    id: Text<NodeId>,
    last_drain: Option<DrainRecord<'a>>,
    last_missed_heartbeat_index: u64,
    links: BTreeMap<Name, Name>,
    meta: &'a BTreeMap<Name, Name>,
    modify_index: u64,
    name: &'a str,
    node_class: &'a str,
    node_max_allocs: u32,
    node_pool: &'a str,
    node_resources: Lazy<'a, NodeResources, NodeCapacity<'a>>,
    reserved_resources: Lazy<'a, Reserved, NodeReservation<'a>>,
    scheduling_eligibility: &'a str,
    #[serde(rename = "SecretID")]
    secret_id: &'a str,
    status: &'a str,
    status_description: &'a str,
    /// Seconds since the epoch.
    status_updated_at: i64,
    #[serde(rename = "TLSEnabled")]
    tls_enabled: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_alloc_update_index: Option<u64>,
    /// The number of allocations that have to stop or move and have not ended, in all namespaces. Its change wakes no blocking query. Nomad does not have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    stopping_allocs: Option<usize>,
}

/// A node in a list.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct NodeListEntry<'a> {
    address: &'a str,
    /// Only with `os=true`, and only `os.name`.
    #[serde(skip_serializing_if = "Option::is_none")]
    attributes: Option<BTreeMap<&'a str, &'a str>>,
    create_index: u64,
    datacenter: &'a str,
    drain: bool,
    drivers: NodeDrivers<'a>,
    host_volumes: NodeHostVolumes<'a>,
    #[serde(rename = "ID")]
    id: Text<NodeId>,
    last_drain: Option<DrainRecord<'a>>,
    modify_index: u64,
    name: &'a str,
    node_class: &'a str,
    node_pool: &'a str,
    scheduling_eligibility: &'a str,
    status: &'a str,
    status_description: &'a str,
    version: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    node_resources: Option<NodeCapacity<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reserved_resources: Option<NodeReservation<'a>>,
}

/// The optional parts of a node in a list.
#[derive(Clone, Copy)]
pub(crate) struct NodeListParts {
    pub(crate) resources: bool,
    pub(crate) os: bool,
}

/// The hash that nodes share if constraints cannot tell them apart.
#[derive(PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[schemars(inline, with = "String", description = "")]
pub(super) struct ComputedClass(pub(super) u64);

impl<'a> From<&'a Node> for NodeDetails<'a> {
    fn from(node: &'a Node) -> Self {
        Self {
            attributes: &node.attributes,
            csi_controller_plugins: Lazy::new(node),
            csi_node_plugins: Lazy::new(node),
            cgroup_parent: "",
            conditions: node.conditions.iter().map(super::condition::condition_view).collect(),
            computed_class: ComputedClass(node.computed_class),
            create_index: node.create_index,
            datacenter: &node.datacenter,
            drain: node.drain.is_some(),
            drain_strategy: node.drain.as_ref().map(Into::into),
            drivers: Lazy::new(node),
            events: Lazy::new(node),
            gc_volumes_on_node_gc: false,
            http_addr: &node.http_addr,
            host_networks: Lazy::new(node),
            host_volumes: Lazy::new(node),
            id: Text(node.id),
            last_drain: node.last_drain.as_deref().map(Into::into),
            last_missed_heartbeat_index: 0,
            links: BTreeMap::new(),
            meta: &node.meta,
            modify_index: node.modify_index,
            name: &node.name,
            node_class: &node.class,
            node_max_allocs: node.resources.max_allocs,
            node_pool: &node.pool,
            node_resources: Lazy::new(&node.resources),
            reserved_resources: Lazy::new(&node.reserved),
            scheduling_eligibility: eligibility(node),
            secret_id: "",
            status: node.status.as_str(),
            status_description: &node.status_description,
            status_updated_at: second_after(node.status_updated_at),
            tls_enabled: node.tls_enabled,
            last_alloc_update_index: None,
            stopping_allocs: None,
        }
    }
}

impl<'a> NodeDetails<'a> {
    /// Returns a node with the index at which its allocations last changed.
    pub(crate) fn with_alloc_index(state: &State, node: &'a Node) -> Self {
        let newest = state.allocs_on_node(node.id).map(|alloc| alloc.modify_index).max();
        Self { last_alloc_update_index: Some(newest.unwrap_or(0)), ..node.into() }
    }

    /// Returns a node as its own route shows it, which is all that tells the end of a drain to a token that reads no allocations.
    pub(crate) fn with_stopping_allocs(state: &State, node: &'a Node) -> Self {
        let live = state.allocs_on_node(node.id).filter(|alloc| !alloc.client_terminal());
        let count =
            live.filter(|alloc| alloc.desired.is_terminal() || alloc.transition().should_migrate()).count();
        Self { stopping_allocs: (count > 0).then_some(count), ..Self::with_alloc_index(state, node) }
    }
}

impl<'a> NodeListEntry<'a> {
    pub(crate) fn new(node: &'a Node, parts: NodeListParts) -> Self {
        let attribute = |name: &str| node.attributes.get(name).map_or("", |value| &**value);
        Self {
            address: node.http_addr.rsplit_once(':').map_or(&*node.http_addr, |(host, _)| host),
            attributes: parts.os.then(|| [("os.name", attribute("os.name"))].into()),
            create_index: node.create_index,
            datacenter: &node.datacenter,
            drain: node.drain.is_some(),
            drivers: node.into(),
            host_volumes: node.into(),
            id: Text(node.id),
            last_drain: node.last_drain.as_deref().map(Into::into),
            modify_index: node.modify_index,
            name: &node.name,
            node_class: &node.class,
            node_pool: &node.pool,
            scheduling_eligibility: eligibility(node),
            status: node.status.as_str(),
            status_description: &node.status_description,
            version: attribute("nomad.version"),
            node_resources: parts.resources.then(|| NodeCapacity::from(&node.resources)),
            reserved_resources: parts.resources.then(|| NodeReservation::from(&node.reserved)),
        }
    }
}

impl Serialize for ComputedClass {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("v1:{}", self.0))
    }
}

pub(crate) fn eligibility(node: &Node) -> &'static str {
    if node.eligible && node.drain.is_none() { "eligible" } else { "ineligible" }
}

/// A time in whole seconds, rounded up: a change never seems older than a moment that came before it.
const fn second_after(time: model::Timestamp) -> i64 {
    time.0.saturating_add(999_999_999) / 1_000_000_000
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_time_of_a_status_is_rounded_up() {
        let seconds =
            [0, 1, 1_000_000_000, 1_000_000_001].map(|nanos| super::second_after(model::Timestamp(nanos)));
        assert_eq!(seconds, [0, 1, 1, 2]);
    }
}
