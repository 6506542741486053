//! The CSI plugins that run on a node.

use std::collections::BTreeMap;

use model::{ControllerCapability, CsiNodePlugin, Name, Node, NodeCapability, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Id, Time};

#[derive(Serialize, JsonSchema)]
#[serde(transparent)]
pub(super) struct NodeCsiPlugins<'a>(BTreeMap<&'a str, NodeCsiService<'a>>);

#[derive(Serialize, JsonSchema)]
#[serde(transparent)]
pub(super) struct NodeCsiControllers<'a>(BTreeMap<&'a str, NodeCsiService<'a>>);

/// The node service or the controller of a CSI plugin on one node.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct NodeCsiService<'a> {
    #[serde(rename = "AllocID")]
    alloc_id: Id,
    health_description: &'a str,
    healthy: bool,
    #[serde(rename = "PluginID")]
    plugin_id: &'a str,
    provider: &'a str,
    provider_version: &'a str,
    requires_controller_plugin: bool,
    requires_topologies: bool,
    update_time: Time,
    #[serde(skip_serializing_if = "Option::is_none")]
    node_info: Option<NodeCsiInfo<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    controller_info: Option<NodeCsiControllerInfo>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeCsiInfo<'a> {
    accessible_topology: NodeCsiTopology<'a>,
    #[serde(rename = "ID")]
    id: String,
    max_volumes: u32,
    requires_node_stage_volume: bool,
    supports_stats: bool,
    supports_expand: bool,
    supports_condition: bool,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeCsiTopology<'a> {
    segments: &'a BTreeMap<Name, Name>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeCsiControllerInfo {
    supports_create_delete: bool,
    supports_attach_detach: bool,
    supports_list_volumes: bool,
    supports_get_capacity: bool,
    supports_create_delete_snapshot: bool,
    supports_list_snapshots: bool,
    supports_clone: bool,
    supports_read_only_attach: bool,
    supports_expand: bool,
    supports_list_volumes_attached_nodes: bool,
    supports_condition: bool,
    supports_get: bool,
}

impl<'a> From<&'a Node> for NodeCsiPlugins<'a> {
    fn from(node: &'a Node) -> Self {
        let plugins = node.csi_plugins.iter();
        Self(plugins.map(|(id, plugin)| (&**id, NodeCsiService::node(id, node, plugin))).collect())
    }
}

impl<'a> From<&'a Node> for NodeCsiControllers<'a> {
    fn from(node: &'a Node) -> Self {
        let plugins = node.csi_controllers.iter();
        Self(plugins.map(|(id, plugin)| (&**id, NodeCsiService::controller(id, plugin))).collect())
    }
}

impl<'a> NodeCsiService<'a> {
    pub(super) fn node(plugin_id: &'a str, node: &Node, plugin: &'a CsiNodePlugin) -> Self {
        let info = NodeCsiInfo {
            accessible_topology: NodeCsiTopology { segments: &plugin.topology },
            id: plugin
                .instance
                .as_ref()
                .map_or_else(|| node.id.to_string(), |instance| instance.node_id.clone()),
            max_volumes: plugin.max_volumes,
            requires_node_stage_volume: plugin.node_can(NodeCapability::Stage),
            supports_stats: plugin.node_can(NodeCapability::Stats),
            supports_expand: plugin.node_can(NodeCapability::Expand),
            supports_condition: plugin.node_can(NodeCapability::Condition),
        };
        Self { node_info: Some(info), ..Self::new(plugin_id, plugin) }
    }

    pub(super) fn controller(plugin_id: &'a str, plugin: &'a CsiNodePlugin) -> Self {
        let info = NodeCsiControllerInfo {
            supports_create_delete: plugin.controller_can(ControllerCapability::CreateDelete),
            supports_attach_detach: plugin.controller_can(ControllerCapability::AttachDetach),
            supports_list_volumes: plugin.controller_can(ControllerCapability::ListVolumes),
            supports_get_capacity: plugin.controller_can(ControllerCapability::GetCapacity),
            supports_create_delete_snapshot: plugin
                .controller_can(ControllerCapability::CreateDeleteSnapshot),
            supports_list_snapshots: plugin.controller_can(ControllerCapability::ListSnapshots),
            supports_clone: plugin.controller_can(ControllerCapability::Clone),
            supports_read_only_attach: plugin.controller_can(ControllerCapability::ReadOnlyAttach),
            supports_expand: plugin.controller_can(ControllerCapability::Expand),
            supports_list_volumes_attached_nodes: plugin
                .controller_can(ControllerCapability::ListVolumesAttachedNodes),
            supports_condition: plugin.controller_can(ControllerCapability::Condition),
            supports_get: plugin.controller_can(ControllerCapability::Get),
        };
        Self { controller_info: Some(info), ..Self::new(plugin_id, plugin) }
    }

    fn new(plugin_id: &'a str, plugin: &'a CsiNodePlugin) -> Self {
        let instance = plugin.instance.as_ref();
        let problem = instance.map_or("unhealthy", |instance| &instance.problem);
        Self {
            alloc_id: Id(instance.map_or(0, |instance| instance.alloc.0)),
            health_description: if plugin.healthy { "healthy" } else { problem },
            healthy: plugin.healthy,
            plugin_id,
            provider: &plugin.provider,
            provider_version: &plugin.version,
            requires_controller_plugin: instance.is_some_and(|instance| instance.has_controller),
            requires_topologies: !plugin.topology.is_empty(),
            update_time: Time(instance.map_or(Timestamp::NEVER, |instance| instance.updated_at)),
            node_info: None,
            controller_info: None,
        }
    }
}
