//! CSI volumes.

use std::collections::BTreeMap;

use model::{CsiTopology, CsiVolume, PublicationPhase};
use schemars::JsonSchema;
use serde::Serialize;
use state::State;

use super::csi_plugin::{CsiPluginHealth, csi_plugins};
use super::{AllocationStub, Doc, Id, StubParts, non_empty};

/// A CSI volume in a list.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CsiVolumeStub<'a> {
    #[serde(rename = "ID")]
    id: &'a str,
    name: &'a str,
    namespace: &'a str,
    #[serde(rename = "ExternalID")]
    external_id: &'a str,
    #[serde(rename = "PluginID")]
    plugin_id: &'a str,
    topologies: Option<Vec<Doc<'a, CsiTopology>>>,
    create_index: u64,
    modify_index: u64,
    current_readers: usize,
    current_writers: usize,
    #[serde(flatten)]
    availability: CsiAvailability<'a>,
}

/// A CSI volume with the allocations and nodes that have it.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CsiVolumeStatus<'a> {
    #[serde(flatten)]
    volume: Doc<'a, CsiVolume>,
    #[serde(flatten)]
    availability: CsiAvailability<'a>,
    /// The keys are the IDs of the allocations that only read.
    read_allocs: BTreeMap<String, ()>,
    /// The keys are the IDs of the allocations that write.
    write_allocs: BTreeMap<String, ()>,
    allocations: Option<Vec<AllocationStub<'a>>>,
    provider_version: &'a str,
    publications: Vec<CsiPublicationStatus<'a>>,
}

/// The result of creating or registering CSI volumes.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CsiVolumesStored<'a> {
    pub(crate) index: u64,
    pub(crate) volumes: Vec<Doc<'a, CsiVolume>>,
    pub(crate) warnings: &'a str,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct CsiAvailability<'a> {
    #[serde(flatten)]
    plugin: CsiPluginHealth,
    access_mode: &'a str,
    attachment_mode: &'a str,
    schedulable: bool,
    resource_exhausted: &'static str,
}

/// A node that may have a CSI volume.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct CsiPublicationStatus<'a> {
    #[serde(rename = "NodeID")]
    node_id: Id,
    #[serde(rename = "ExternalNodeID")]
    external_node_id: &'a str,
    #[schemars(with = "String")]
    state: PublicationPhase,
    error: &'a str,
}

impl<'a> CsiVolumeStub<'a> {
    pub(crate) fn new(state: &'a State, volume: &'a CsiVolume, plugin: CsiPluginHealth) -> Self {
        let count =
            |writes: bool| state.csi().uses_of(volume).filter(|(_, usage)| usage.writes == writes).count();
        Self {
            id: &volume.id,
            name: &volume.name,
            namespace: &volume.namespace,
            external_id: &volume.external_id,
            plugin_id: &volume.plugin_id,
            topologies: non_empty(volume.topologies.iter().map(Doc::Borrowed)),
            create_index: volume.create_index,
            modify_index: volume.modify_index,
            current_readers: count(false),
            current_writers: count(true),
            availability: CsiAvailability::new(state, volume, plugin),
        }
    }
}

impl<'a> CsiVolumeStatus<'a> {
    /// Scans all nodes for the instances of the volume's plugin.
    pub(crate) fn new(state: &'a State, volume: &'a CsiVolume) -> Self {
        let instances = csi_plugins(state).remove(volume.plugin_id.as_str()).unwrap_or_default();
        let users = |writes: bool| {
            let uses = state.csi().uses_of(volume).filter(|(_, usage)| usage.writes == writes);
            uses.map(|(alloc, _)| (alloc.to_string(), ())).collect()
        };
        let allocs = state.csi().uses_of(volume).filter_map(|(alloc, _)| state.alloc(alloc));
        let publications =
            state.csi().details(volume).publications.iter().map(|(node, publication)| CsiPublicationStatus {
                node_id: Id(node.0),
                external_node_id: &publication.external_node,
                state: publication.phase,
                error: &publication.error,
            });

        Self {
            volume: redacted_csi_volume(volume),
            availability: CsiAvailability::new(state, volume, instances.health()),
            read_allocs: users(false),
            write_allocs: users(true),
            allocations: non_empty(allocs.map(|alloc| AllocationStub::new(alloc, StubParts::USUAL))),
            provider_version: instances.version(),
            publications: publications.collect(),
        }
    }
}

impl<'a> CsiAvailability<'a> {
    fn new(state: &'a State, volume: &'a CsiVolume, mut plugin: CsiPluginHealth) -> Self {
        let needs_controller = state.csi().details(volume).attaches == Some(true);
        plugin.controller_required |= needs_controller;

        let first_use = state.csi().uses_of(volume).next();
        Self {
            access_mode: first_use.map_or("", |(_, usage)| usage.access_mode.as_str()),
            attachment_mode: first_use.map_or("", |(_, usage)| usage.attachment_mode.as_str()),
            schedulable: plugin.nodes_healthy > 0 && (!needs_controller || plugin.controllers_healthy > 0),
            resource_exhausted: "0001-01-01T00:00:00Z",
            plugin,
        }
    }
}

/// Returns a volume as it was registered, without its mount flags, which may hold passwords.
pub(crate) fn redacted_csi_volume(volume: &CsiVolume) -> Doc<'_, CsiVolume> {
    match volume.mount_options.clone() {
        Some(mut options) if !options.mount_flags.is_empty() => {
            options.mount_flags = vec!["[REDACTED]".to_owned()];
            Doc::owned(CsiVolume { mount_options: Some(options), ..volume.clone() })
        }
        Some(_) | None => Doc::Borrowed(volume),
    }
}
