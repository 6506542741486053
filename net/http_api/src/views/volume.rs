//! Host volumes, and the answers that they have in common with CSI volumes.

use model::DynamicVolume;
use schemars::JsonSchema;
use serde::Serialize;
use state::State;

use super::{AllocationStub, CsiVolumeStub, Doc, StubParts};

/// A volume in a list, of the requested type.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum VolumeStub<'a> {
    Host(HostVolumeStub<'a>),
    Csi(CsiVolumeStub<'a>),
}

/// A host volume in a list.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct HostVolumeStub<'a> {
    #[serde(rename = "ID")]
    id: &'a str,
    name: &'a str,
    namespace: &'a str,
    #[serde(rename = "PluginID")]
    plugin_id: &'a str,
    node_pool: &'a str,
    #[serde(rename = "NodeID")]
    node_id: &'a str,
    capacity_bytes: i64,
    state: &'a str,
    create_index: u64,
    create_time: i64,
    modify_index: u64,
    modify_time: i64,
}

/// A host volume with the allocations that use it.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct HostVolumeStatus<'a> {
    #[serde(flatten)]
    volume: Doc<'a, DynamicVolume>,
    allocations: Vec<AllocationStub<'a>>,
}

/// The result of creating or registering a host volume.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct HostVolumeStored<'a> {
    pub(crate) index: u64,
    pub(crate) volume: Doc<'a, DynamicVolume>,
    pub(crate) warnings: String,
}

/// The result of deleting or deregistering a volume.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct VolumeRemoved {
    pub(crate) index: u64,
}

impl<'a> VolumeStub<'a> {
    pub(crate) fn host(state: &'a State, volume: &'a DynamicVolume) -> Self {
        Self::Host(HostVolumeStub::new(state, volume))
    }
}

impl<'a> HostVolumeStub<'a> {
    fn new(state: &'a State, volume: &'a DynamicVolume) -> Self {
        Self {
            id: &volume.id,
            name: &volume.name,
            namespace: &volume.namespace,
            plugin_id: &volume.plugin_id,
            node_pool: state.volume_pool(volume),
            node_id: &volume.node_id,
            capacity_bytes: volume.capacity_bytes,
            state: &volume.state,
            create_index: volume.create_index,
            create_time: volume.create_time,
            modify_index: volume.modify_index,
            modify_time: volume.modify_time,
        }
    }
}

impl<'a> HostVolumeStatus<'a> {
    pub(crate) fn new(state: &'a State, volume: &'a DynamicVolume) -> Self {
        let allocs = state.allocs_of_volume(volume).map(|alloc| AllocationStub::new(alloc, StubParts::USUAL));
        Self { volume: Doc::host_volume(state, volume), allocations: allocs.collect() }
    }
}

impl Doc<'_, DynamicVolume> {
    /// Shows a volume with the pool and path that its node reports now.
    pub(crate) fn host_volume(state: &State, volume: &DynamicVolume) -> Self {
        let node_pool = state.volume_pool(volume).to_owned();
        Self::Owned(Box::new(DynamicVolume {
            node_pool,
            host_path: state.volume_path(volume).to_owned(),
            ..volume.clone()
        }))
    }
}
