//! The instances of CSI plugins on nodes.

use std::collections::BTreeMap;

use model::{ControllerCapability, CsiNodePlugin, Name, Node, NodeCapability, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Id, Time};

/// The node service or the controller service of a CSI plugin on one node.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct CsiInstanceStatus<'a> {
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
    node_info: Option<CsiNodeFeatures<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    controller_info: Option<CsiControllerFeatures>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct CsiNodeFeatures<'a> {
    accessible_topology: CsiAccessibleTopology<'a>,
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
struct CsiAccessibleTopology<'a> {
    segments: &'a BTreeMap<Name, Name>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct CsiControllerFeatures {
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

impl<'a> CsiInstanceStatus<'a> {
    pub(super) fn node(id: &'a str, node: &Node, plugin: &'a CsiNodePlugin) -> Self {
        let instance = plugin.instance.as_ref();
        let features = CsiNodeFeatures {
            accessible_topology: CsiAccessibleTopology { segments: &plugin.topology },
            id: instance.map_or_else(|| node.id.to_string(), |instance| instance.node_id.clone()),
            max_volumes: plugin.max_volumes,
            requires_node_stage_volume: plugin.node_can(NodeCapability::Stage),
            supports_stats: plugin.node_can(NodeCapability::Stats),
            supports_expand: plugin.node_can(NodeCapability::Expand),
            supports_condition: plugin.node_can(NodeCapability::Condition),
        };
        Self { node_info: Some(features), ..Self::new(id, plugin) }
    }

    pub(super) fn controller(id: &'a str, plugin: &'a CsiNodePlugin) -> Self {
        let can = |capability| plugin.controller_can(capability);
        let features = CsiControllerFeatures {
            supports_create_delete: can(ControllerCapability::CreateDelete),
            supports_attach_detach: can(ControllerCapability::AttachDetach),
            supports_list_volumes: can(ControllerCapability::ListVolumes),
            supports_get_capacity: can(ControllerCapability::GetCapacity),
            supports_create_delete_snapshot: can(ControllerCapability::CreateDeleteSnapshot),
            supports_list_snapshots: can(ControllerCapability::ListSnapshots),
            supports_clone: can(ControllerCapability::Clone),
            supports_read_only_attach: can(ControllerCapability::ReadOnlyAttach),
            supports_expand: can(ControllerCapability::Expand),
            supports_list_volumes_attached_nodes: can(ControllerCapability::ListVolumesAttachedNodes),
            supports_condition: can(ControllerCapability::Condition),
            supports_get: can(ControllerCapability::Get),
        };
        Self { controller_info: Some(features), ..Self::new(id, plugin) }
    }

    fn new(id: &'a str, plugin: &'a CsiNodePlugin) -> Self {
        let instance = plugin.instance.as_ref();
        let problem = instance.map_or("unhealthy", |instance| &instance.problem);
        Self {
            alloc_id: Id(instance.map_or(0, |instance| instance.alloc.0)),
            health_description: if plugin.healthy { "healthy" } else { problem },
            healthy: plugin.healthy,
            plugin_id: id,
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
