//! CSI plugins, put together from what their nodes announce.

use std::collections::{BTreeMap, BTreeSet};

use model::{ControllerCapability, CsiNodePlugin, Name, Node, NodeCapability, NodeStatus, Timestamp};
use serde_json::{Value, json};
use state::State;

use super::{AllocationStub, StubParts, strings, time};

/// Plugins by id.
pub(crate) type Plugins<'a> = BTreeMap<&'a str, Instances<'a>>;
type OnNode<'a> = (&'a Node, &'a CsiNodePlugin);
type Show = fn(&str, OnNode<'_>) -> Value;

/// The places where a plugin runs.
#[derive(Default)]
pub(crate) struct Instances<'a> {
    nodes: Vec<OnNode<'a>>,
    controllers: Vec<OnNode<'a>>,
}

impl Instances<'_> {
    fn all(&self) -> impl Iterator<Item = OnNode<'_>> {
        self.nodes.iter().chain(&self.controllers).copied()
    }

    /// An instance that has introduced itself.
    fn known(&self) -> Option<&CsiNodePlugin> {
        self.all().map(|(_, plugin)| plugin).find(|plugin| !plugin.provider.is_empty())
    }

    pub(super) fn version(&self) -> &str {
        self.known().map_or("", |plugin| &plugin.version)
    }

    /// Renders the plugin's vendor and the counts of its expected and healthy instances.
    pub(super) fn health(&self) -> Value {
        let healthy = |all: &[OnNode<'_>]| {
            all.iter().filter(|(node, plugin)| plugin.healthy && node.status == NodeStatus::Ready).count()
        };
        json!({
            "ControllerRequired": !self.controllers.is_empty(),
            "ControllersExpected": self.controllers.len(), "ControllersHealthy": healthy(&self.controllers),
            "NodesExpected": self.nodes.len(), "NodesHealthy": healthy(&self.nodes),
            "Provider": self.known().map_or("", |plugin| &*plugin.provider),
        })
    }
}

/// Every plugin that a node has. Instances that were lost with their node do not count.
pub(crate) fn csi_plugins(state: &State) -> Plugins<'_> {
    let mut plugins = Plugins::new();
    for node in state.nodes() {
        let counts = |(_, plugin): &(&Name, &CsiNodePlugin)| {
            plugin.instance.is_none() || node.status != NodeStatus::Down
        };
        for (id, plugin) in node.csi_plugins.iter().filter(counts) {
            plugins.entry(id).or_default().nodes.push((node, plugin));
        }
        for (id, plugin) in node.csi_controllers.iter().filter(counts) {
            plugins.entry(id).or_default().controllers.push((node, plugin));
        }
    }
    plugins
}

/// Renders a plugin as a list entry.
pub(crate) fn csi_plugin_stub(id: &str, instances: &Instances<'_>) -> Value {
    let mut stub = instances.health();
    stub["ID"] = id.into();
    stub["CreateIndex"] = instances.all().map(|(node, _)| node.create_index).min().into();
    stub["ModifyIndex"] = instances.all().map(|(node, _)| node.modify_index).max().into();
    stub
}

/// One plugin with its instances, and their allocations in the namespaces that the caller may read.
pub(crate) fn csi_plugin(
    state: &State,
    id: &str,
    instances: &Instances<'_>,
    may_read: impl Fn(&str) -> bool,
) -> Value {
    let mut value = csi_plugin_stub(id, instances);
    let by_node = |all: &[OnNode<'_>], show: Show| {
        all.iter().map(|one| (one.0.id.to_string(), show(id, *one))).collect()
    };
    value["Nodes"] = by_node(&instances.nodes, node_service);
    value["Controllers"] = by_node(&instances.controllers, controller_service);
    let ids: BTreeSet<_> =
        instances.all().filter_map(|(_, plugin)| Some(plugin.instance.as_ref()?.alloc)).collect();
    let allocs =
        ids.into_iter().filter_map(|id| state.alloc(id)).filter(|alloc| may_read(&alloc.job.namespace));
    value["Allocations"] = allocs.map(|alloc| json!(AllocationStub::new(alloc, StubParts::USUAL))).collect();
    value["Version"] = instances.version().into();
    value
}

/// The node plugins of one node.
pub(super) fn csi_of_node(node: &Node) -> Value {
    node.csi_plugins.iter().map(|(id, plugin)| (id.to_string(), node_service(id, (node, plugin)))).collect()
}

/// The controllers of one node.
pub(super) fn csi_controllers_of_node(node: &Node) -> Value {
    node.csi_controllers
        .iter()
        .map(|(id, one)| (id.to_string(), controller_service(id, (node, one))))
        .collect()
}

fn service(id: &str, plugin: &CsiNodePlugin) -> Value {
    let instance = plugin.instance.as_ref();
    let problem = instance.map_or("unhealthy", |one| &one.problem);
    json!({
        "AllocID": instance.map(|one| one.alloc.to_string()).unwrap_or_default(),
        "HealthDescription": if plugin.healthy { "healthy" } else { problem },
        "Healthy": plugin.healthy, "PluginID": id, "Provider": &*plugin.provider,
        "ProviderVersion": &*plugin.version,
        "RequiresControllerPlugin": instance.is_some_and(|one| one.has_controller),
        "RequiresTopologies": !plugin.topology.is_empty(),
        "UpdateTime": time(instance.map_or(Timestamp::NEVER, |one| one.updated_at)),
    })
}

fn node_service(id: &str, (node, plugin): OnNode<'_>) -> Value {
    let mut value = service(id, plugin);
    value["NodeInfo"] = json!({
        "AccessibleTopology": { "Segments": strings(&plugin.topology) },
        "ID": plugin.instance.as_ref().map_or_else(|| node.id.to_string(), |one| one.node_id.clone()),
        "MaxVolumes": plugin.max_volumes,
        "RequiresNodeStageVolume": plugin.node_can(NodeCapability::Stage),
        "SupportsStats": plugin.node_can(NodeCapability::Stats),
        "SupportsExpand": plugin.node_can(NodeCapability::Expand),
        "SupportsCondition": plugin.node_can(NodeCapability::Condition),
    });
    value
}

fn controller_service(id: &str, (_, plugin): OnNode<'_>) -> Value {
    let capabilities = [
        ("SupportsCreateDelete", ControllerCapability::CreateDelete),
        ("SupportsAttachDetach", ControllerCapability::AttachDetach),
        ("SupportsListVolumes", ControllerCapability::ListVolumes),
        ("SupportsGetCapacity", ControllerCapability::GetCapacity),
        ("SupportsCreateDeleteSnapshot", ControllerCapability::CreateDeleteSnapshot),
        ("SupportsListSnapshots", ControllerCapability::ListSnapshots),
        ("SupportsClone", ControllerCapability::Clone),
        ("SupportsReadOnlyAttach", ControllerCapability::ReadOnlyAttach),
        ("SupportsExpand", ControllerCapability::Expand),
        ("SupportsListVolumesAttachedNodes", ControllerCapability::ListVolumesAttachedNodes),
        ("SupportsCondition", ControllerCapability::Condition),
        ("SupportsGet", ControllerCapability::Get),
    ];
    let mut value = service(id, plugin);
    value["ControllerInfo"] =
        capabilities.into_iter().map(|(key, one)| (key, plugin.controller_can(one))).collect();
    value
}
