//! Calls to the controller service of a plugin.

use model::document::GoMap;
use model::{
    ControllerCall, CsiAccess, CsiError, CsiErrorKind, CsiPublication, CsiResponse, CsiSnapshot, CsiTopology,
    CsiVolume, ExternalVolume,
};

use super::capability::capability;
use super::endpoint::Endpoint;
use super::proto;
use crate::shared::csi_plugins::Plugin;

/// Makes one call.
pub(super) async fn call(
    plugin: &Plugin,
    volume: &CsiVolume,
    secrets: GoMap,
    call: ControllerCall,
) -> Result<CsiResponse, CsiError> {
    let endpoint = plugin.endpoint(&secrets, volume.mount_options.as_ref());
    let volume_id = volume.remote_id().to_owned();
    let mut response = CsiResponse::default();
    match call {
        ControllerCall::Create => {
            let made = endpoint.call("Controller/CreateVolume", &create_request(volume, secrets)).await?;
            response.volumes.extend(external_volume(made));
        }
        ControllerCall::Delete => {
            endpoint
                .call::<()>("Controller/DeleteVolume", &proto::DeleteRequest { id: volume_id, secrets })
                .await?;
        }
        ControllerCall::Validate => validate(&endpoint, volume, secrets).await?,
        ControllerCall::Expand => response = expand(&endpoint, volume, secrets).await?,
        ControllerCall::Publish(to) => {
            response.publish_context = publish(plugin, volume, secrets, to).await?
        }
        ControllerCall::Unpublish(node_id) => {
            let request = proto::ControllerUnpublishRequest { volume_id, node_id, secrets };
            endpoint.call::<()>("Controller/ControllerUnpublishVolume", &request).await?;
        }
        ControllerCall::ListVolumes { limit, token } => {
            let request =
                proto::ListRequest { max_entries: limit, starting_token: token, secrets: GoMap::new() };
            let page: proto::ListVolumesResponse = endpoint.call("Controller/ListVolumes", &request).await?;
            response.volumes.extend(page.entries.into_iter().filter_map(external_volume));
            response.next_token = page.next_token;
        }
        ControllerCall::CreateSnapshot { name, parameters } => {
            let request = proto::CreateSnapshotRequest { volume_id, name, secrets, parameters };
            response.snapshots.extend(snapshot(endpoint.call("Controller/CreateSnapshot", &request).await?));
        }
        ControllerCall::DeleteSnapshot(id) => {
            let deleted =
                endpoint.call::<()>("Controller/DeleteSnapshot", &proto::DeleteRequest { id, secrets }).await;
            deleted
                .or_else(|error| if error.kind == CsiErrorKind::NotFound { Ok(()) } else { Err(error) })?;
        }
        ControllerCall::ListSnapshots { limit, token } => {
            let request = proto::ListRequest { max_entries: limit, starting_token: token, secrets };
            let page: proto::ListSnapshotsResponse =
                endpoint.call("Controller/ListSnapshots", &request).await?;
            response.snapshots.extend(page.entries.into_iter().filter_map(snapshot));
            response.next_token = page.next_token;
        }
    }
    Ok(response)
}

fn create_request(volume: &CsiVolume, secrets: GoMap) -> proto::CreateVolumeRequest {
    let given = |id: &String| Some(id.clone()).filter(|id| !id.is_empty());
    let source =
        proto::ContentSource { snapshot: given(&volume.snapshot_id), volume: given(&volume.clone_id) };
    let places = |all: &[CsiTopology]| {
        all.iter().map(|one| proto::Topology { segments: one.segments.clone() }).collect()
    };
    let topology = volume.requested_topologies.as_ref().map(|wanted| proto::TopologyRequirement {
        requisite: places(&wanted.required),
        preferred: places(&wanted.preferred),
    });
    proto::CreateVolumeRequest {
        name: volume.name.clone(),
        capacity_range: capacity_range(volume),
        capabilities: capabilities(volume),
        parameters: volume.parameters.clone(),
        secrets,
        source: unless_empty(source),
        topology: topology.and_then(unless_empty),
    }
}

async fn validate(endpoint: &Endpoint, volume: &CsiVolume, secrets: GoMap) -> Result<(), CsiError> {
    let request = proto::ValidateRequest {
        volume_id: volume.remote_id().to_owned(),
        context: volume.context.clone(),
        capabilities: capabilities(volume),
        parameters: volume.parameters.clone(),
        secrets,
    };
    let response: proto::ValidateResponse =
        endpoint.call("Controller/ValidateVolumeCapabilities", &request).await?;
    let reason = endpoint.redact(&response.message);
    response
        .confirmed
        .ok_or_else(|| CsiError::rejected(format!("the plugin does not confirm its capabilities: {reason}")))
}

async fn expand(endpoint: &Endpoint, volume: &CsiVolume, secrets: GoMap) -> Result<CsiResponse, CsiError> {
    let request = proto::ControllerExpandRequest {
        volume_id: volume.remote_id().to_owned(),
        capacity_range: capacity_range(volume),
        secrets,
        // If the volume may hold a file system, the plugin has to know.
        capability: capabilities(volume).into_iter().min_by_key(|capability| capability.block.is_some()),
    };
    let grown: proto::ControllerExpandResponse =
        endpoint.call("Controller/ControllerExpandVolume", &request).await?;
    Ok(CsiResponse {
        capacity: grown.capacity_bytes,
        expand_on_nodes: grown.node_expansion_required,
        ..CsiResponse::default()
    })
}

async fn publish(
    plugin: &Plugin,
    volume: &CsiVolume,
    secrets: GoMap,
    to: CsiPublication,
) -> Result<GoMap, CsiError> {
    let endpoint = plugin.endpoint(&secrets, Some(&to.access.mount_options));
    let request = proto::ControllerPublishRequest {
        volume_id: volume.remote_id().to_owned(),
        node_id: to.external_node,
        capability: Some(capability(&to.access)),
        readonly: to.access.read_only,
        secrets,
        context: volume.context.clone(),
    };
    let response: proto::ControllerPublishResponse =
        endpoint.call("Controller/ControllerPublishVolume", &request).await?;
    Ok(response.publish_context)
}

/// The specification forbids several messages to be present and empty.
fn unless_empty<M: Default + PartialEq>(message: M) -> Option<M> {
    (message != M::default()).then_some(message)
}

pub(super) fn capacity_range(volume: &CsiVolume) -> Option<proto::CapacityRange> {
    unless_empty(proto::CapacityRange { required_bytes: volume.min_bytes, limit_bytes: volume.max_bytes })
}

fn capabilities(volume: &CsiVolume) -> Vec<proto::VolumeCapability> {
    let access = volume.capabilities.iter().map(|capability| CsiAccess {
        access_mode: capability.access_mode.clone(),
        attachment_mode: capability.attachment_mode.clone(),
        mount_options: volume.mount_options.clone().unwrap_or_default(),
        read_only: false,
    });
    access.map(|access| capability(&access)).collect()
}

fn external_volume(entry: proto::VolumeEntry) -> Option<ExternalVolume> {
    let (volume, status) = (entry.volume?, entry.status.unwrap_or_default());
    let (source, condition) = (volume.source.unwrap_or_default(), status.condition.unwrap_or_default());
    Some(ExternalVolume {
        id: volume.volume_id,
        capacity: volume.capacity_bytes,
        context: volume.context,
        topologies: volume.topologies.into_iter().map(|one| CsiTopology { segments: one.segments }).collect(),
        clone_id: source.volume.unwrap_or_default(),
        snapshot_id: source.snapshot.unwrap_or_default(),
        nodes: status.published_node_ids,
        abnormal: condition.abnormal,
        condition: condition.message,
    })
}

fn snapshot(entry: proto::SnapshotEntry) -> Option<CsiSnapshot> {
    entry.snapshot.map(|snapshot| CsiSnapshot {
        id: snapshot.snapshot_id,
        source: snapshot.source_volume_id,
        size: snapshot.size_bytes,
        created: snapshot.creation_seconds.unwrap_or_default(),
        ready: snapshot.ready_to_use,
    })
}
