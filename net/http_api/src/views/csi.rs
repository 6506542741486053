//! CSI volumes.

use model::{CsiVolume, Name};
use serde_json::{Map, Value, json};
use state::State;
use state::tables::CsiUse;

use super::csi_plugin::{Instances, Plugins, csi_plugins};
use super::{AllocationStub, StubParts, list};

/// Renders a volume as a list entry.
pub(crate) fn csi_volume_stub(state: &State, volume: &CsiVolume, plugins: &Plugins<'_>) -> Value {
    let uses: Vec<&CsiUse> = state.csi().uses_of(volume).map(|(_, one)| one).collect();
    let mut stub = plugins.get(volume.plugin_id.as_str()).unwrap_or(&Instances::default()).health();
    let needs_controller = state.csi().details(volume).attaches == Some(true);
    if needs_controller {
        stub["ControllerRequired"] = true.into();
    }
    let way = |name: fn(&CsiUse) -> &Name| uses.first().map_or("", |one| name(one));
    let writers = uses.iter().filter(|one| one.writes).count();
    let whole = volume.to_json();
    for key in
        ["ID", "Name", "Namespace", "ExternalID", "PluginID", "Topologies", "CreateIndex", "ModifyIndex"]
    {
        stub[key] = whole[key].clone();
    }
    stub["AccessMode"] = way(|one| &one.access_mode).into();
    stub["AttachmentMode"] = way(|one| &one.attachment_mode).into();
    stub["CurrentReaders"] = (uses.len() - writers).into();
    stub["CurrentWriters"] = writers.into();
    stub["Schedulable"] =
        (stub["NodesHealthy"] != 0 && (!needs_controller || stub["ControllersHealthy"] != 0)).into();
    stub["ResourceExhausted"] = "0001-01-01T00:00:00Z".into();
    stub
}

/// A volume as it was registered. How it is mounted is not shown: flags may hold passwords.
pub(crate) fn csi_document(volume: &CsiVolume) -> Value {
    let mut value = volume.to_json();
    if volume.mount_options.as_ref().is_some_and(|options| !options.mount_flags.is_empty()) {
        value["MountOptions"]["MountFlags"] = json!(["[REDACTED]"]);
    }
    value
}

/// One volume with who has it.
pub(crate) fn csi_volume(state: &State, volume: &CsiVolume) -> Value {
    let plugins = csi_plugins(state);
    let mut value = csi_document(volume);
    let stub = csi_volume_stub(state, volume, &plugins);
    for (key, said) in stub.as_object().into_iter().flatten().filter(|(key, _)| !key.starts_with("Current")) {
        value[key] = said.clone();
    }
    let users = |writes: bool| {
        let uses = state.csi().uses_of(volume).filter(|(_, one)| one.writes == writes);
        uses.map(|(alloc, _)| (alloc.to_string(), Value::Null)).collect::<Map<_, _>>()
    };
    value["ReadAllocs"] = users(false).into();
    value["WriteAllocs"] = users(true).into();
    let allocs = state.csi().uses_of(volume).filter_map(|(alloc, _)| state.alloc(alloc));
    value["Allocations"] =
        list(allocs.map(|alloc| json!(AllocationStub::new(alloc, StubParts::USUAL))).collect());
    value["ProviderVersion"] = plugins.get(volume.plugin_id.as_str()).map_or("", Instances::version).into();
    let publications = state.csi().details(volume).publications.iter().map(|(node, one)| {
        json!({ "NodeID": node.to_string(), "ExternalNodeID": one.external_node, "State": one.phase, "Error": one.error })
    });
    value["Publications"] = publications.collect();
    value
}
