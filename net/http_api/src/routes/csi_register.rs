//! `PUT /v1/volume/csi/:id` and `…/create`: registering, creating, changing and expanding CSI volumes.
//!
//! The plugin acts first and the state is written afterwards. A request that was interrupted can be repeated, because a
//! plugin returns the same volume for the same name.

use std::collections::BTreeSet;

use api::request::CsiVolumesRequest;
use control::csi::{changed_volume, needs_expansion};
use model::{ControllerCall, ControllerCapability, CsiErrorKind, CsiOperation, CsiVolume, PublicationPhase};
use state::apply::{CsiCommand, CsiUpsert};
use state::{ApplyError, State};

use super::csi::{commit, shared_storage};
use super::csi_access::{check_claims, check_content_source, require_plugin_right};
use super::csi_reads::plugin_ids;
use super::errors::not_applied;
use crate::authorize::{Authorized, On};
use crate::cluster::Cluster;
use crate::csi::Plugin;
use crate::views::{CsiVolumesStored, Sent, redacted_csi_volume};
use crate::{ApiError, Call, ErrorKind, Json, Meta};

pub(super) type Request = CsiVolumesRequest<Sent<CsiVolume>>;
type Stored = Json<CsiVolumesStored<'static>>;

/// Volumes in one request.
const MAX_VOLUMES: usize = 10_000;

/// `PUT /v1/volume/csi/:id`: all volumes or none.
pub(super) async fn register<C: Cluster>(mut call: Call<C>) -> Result<Stored, ApiError> {
    require_plugin_right(&call.authorized)?;
    let volumes = wanted(&mut call).await?;
    check_claims(&call.backend.snapshot(), &volumes)?;
    let index = store(&call, &volumes, false).await?;
    answer(&call, &volumes, index, "")
}

/// `PUT /v1/volume/csi/:id/create`: each volume is stored as soon as it exists, so that a later failure loses none.
pub(super) async fn create<C: Cluster>(mut call: Call<C>) -> Result<Stored, ApiError> {
    require_plugin_right(&call.authorized)?;
    let mut volumes = wanted(&mut call).await?;
    let warnings: Vec<String> = volumes.iter_mut().filter_map(discard_plugin_fields).collect();

    let mut index = 0;
    for volume in volumes.chunks(1) {
        index = store(&call, volume, true).await?;
    }
    answer(&call, &volumes, index, &warnings.join("\n"))
}

/// Clears the fields that the plugin fills in when it creates a volume, and returns a warning if any was set.
fn discard_plugin_fields(volume: &mut CsiVolume) -> Option<String> {
    if volume.external_id.is_empty() && volume.context.is_empty() {
        return None;
    }

    volume.external_id.clear();
    volume.context.clear();
    Some(format!(
        "volume {:?}: external_id and context are ignored, because the plugin sets them; to use existing storage, \
         register the volume",
        volume.id
    ))
}

fn answer<C: Cluster>(
    call: &Call<C>,
    volumes: &[CsiVolume],
    index: u64,
    warnings: &str,
) -> Result<Stored, ApiError> {
    let state = call.backend.snapshot();
    let stored = volumes.iter().filter_map(|volume| state.csi().volume(&volume.namespace, &volume.id));
    let volumes = stored.map(|volume| redacted_csi_volume(volume)).collect();
    Ok(Json::new(&CsiVolumesStored { index, volumes, warnings })?.with_meta(Meta::write(index)))
}

fn invalid(problem: impl std::fmt::Display) -> ApiError {
    ApiError::internal(format!("volume validation failed: {problem}")).with_kind(ErrorKind::Invalid)
}

/// Reads the volumes that a caller wants, and checks them.
async fn wanted<C: Cluster>(call: &mut Call<C>) -> Result<Vec<CsiVolume>, ApiError> {
    let given = call.take::<Request>().await?.volumes;
    if given.is_empty() {
        return Err(ApiError::internal("missing volume definition").with_kind(ErrorKind::Invalid));
    }
    if given.len() > MAX_VOLUMES {
        return Err(ApiError::bad_request(format!("more than {MAX_VOLUMES} volumes in one request")));
    }
    let state = call.backend.snapshot();
    let plugins = plugin_ids(call, &state).await?;
    let mut seen = BTreeSet::new();
    let read = |given: &Sent<CsiVolume>| {
        let draft = given.draft().map_err(|error| ApiError::bad_request(error.to_string()))?;
        let mut volume = draft.unwrap_or_default().resolve();
        if volume.namespace.is_empty() {
            volume.namespace.clone_from(&call.query.namespace);
        }
        call.authorized.require(On::Namespace(&volume.namespace))?;
        let plugin = volume.plugin_id.as_str();
        if !plugin.is_empty() && !plugins.contains(plugin) {
            return Err(ApiError::internal(format!("no CSI plugin named: {plugin} could be found"))
                .with_kind(ErrorKind::NotFound));
        }
        volume.check().map_err(invalid)?;
        if state.namespace(&volume.namespace).is_none() {
            return Err(not_applied(&ApplyError::NamespaceNotFound(volume.key().0)));
        }
        if !seen.insert(volume.key()) {
            return Err(not_applied(&ApplyError::CsiVolumeExists(volume.key().1)));
        }
        if volume.name.is_empty() {
            volume.name.clone_from(&volume.id);
        }
        if let Some(request) = volume.requested_topologies.as_ref().filter(|_| volume.topologies.is_empty()) {
            volume.topologies.clone_from(&request.required);
        }
        Ok(volume)
    };
    given.iter().map(read).collect()
}

/// Has the plugins do their part, and stores the volumes in one command.
async fn store<C: Cluster>(call: &Call<C>, volumes: &[CsiVolume], create: bool) -> Result<u64, ApiError> {
    let backend = &*call.backend;
    let mut locks = Vec::new();
    // In sorted order, so that two requests cannot deadlock.
    for key in volumes.iter().map(CsiVolume::key).collect::<BTreeSet<_>>() {
        locks.push(backend.volume_locks().lock(&key).await);
    }
    let state = backend.snapshot();
    let mut upserts = Vec::new();
    for volume in volumes {
        upserts.push(prepare(call, &state, volume.clone(), create).await?);
    }

    // Another namespace may have claimed the storage while the plugin was working.
    let claims_lock = backend.volume_locks().lock_claims().await;
    check_claims(&backend.snapshot(), upserts.iter().map(|upsert| &upsert.volume))?;

    let is_plain = |one: &CsiUpsert| {
        one.secrets.is_none()
            && one.attaches.is_none()
            && state.csi().volume(&one.volume.namespace, &one.volume.id).is_none()
    };
    // Servers of the first release know only `Register`.
    let command = if upserts.iter().all(is_plain) {
        CsiCommand::Register(upserts.into_iter().map(|one| one.volume).collect())
    } else {
        CsiCommand::Upsert(upserts)
    };
    let index = commit(call, command).await?;
    drop(claims_lock);

    for volume in volumes {
        expand_on_nodes(backend, volume).await?;
    }
    Ok(index)
}

async fn prepare<C: Cluster>(
    call: &Call<C>,
    state: &State,
    mut volume: CsiVolume,
    create: bool,
) -> Result<CsiUpsert, ApiError> {
    let backend = &*call.backend;
    let secrets = std::mem::take(&mut volume.secrets);
    let known = state.csi().volume(&volume.namespace, &volume.id);
    if let Some(known) = known {
        volume = changed_volume(state, known, volume).map_err(invalid)?;
    }
    let sealed = if secrets.is_empty() {
        None
    } else {
        Some(backend.seal_items(&volume.secrets_key(), &secrets).await?)
    };
    let plugin = Plugin { backend, volume: &volume, secrets };
    let attaches =
        plugin.controller().ok().map(|(_, one)| one.controller_can(ControllerCapability::AttachDetach));
    let mut upsert = CsiUpsert { volume: volume.clone(), secrets: sealed, attaches, expand_on_nodes: false };
    if create {
        plugin.require(ControllerCapability::CreateDelete, "creating volumes")?;
    }
    if create && known.is_none() {
        upsert.volume = create_storage(&call.authorized, state, &plugin).await?;
    } else if attaches.is_some()
        && known.is_none_or(|known| known.capabilities != volume.capabilities)
        && let Err(error) = plugin.call(ControllerCall::Validate).await
        && error.kind != CsiErrorKind::Unimplemented
    {
        return Err(invalid(error));
    }
    if known.is_some_and(|known| needs_expansion(known, &volume)) {
        expand(state, &plugin, &mut upsert).await?;
    }
    Ok(upsert)
}

async fn create_storage<C: Cluster>(
    caller: &Authorized,
    state: &State,
    plugin: &Plugin<'_, C>,
) -> Result<CsiVolume, ApiError> {
    let volume = plugin.volume;
    // The plugin would answer with the storage of the other volume.
    if state.csi().volumes().any(|other| other.plugin_id == volume.plugin_id && other.name == volume.name) {
        return Err(invalid(format!(
            "another volume of plugin {} is named {:?}",
            volume.plugin_id, volume.name
        ))
        .with_kind(ErrorKind::Conflict));
    }
    if !volume.clone_id.is_empty() {
        plugin.require(ControllerCapability::Clone, "cloning volumes")?;
    }
    if !volume.snapshot_id.is_empty() {
        plugin.require(ControllerCapability::CreateDeleteSnapshot, "snapshots")?;
    }
    check_content_source(caller, state, plugin).await?;

    let made = plugin.call(ControllerCall::Create).await?.volumes.pop().filter(|made| !made.id.is_empty());
    let made = made.ok_or_else(|| ApiError::internal("CreateVolume: the plugin returned no volume"))?;
    let made = CsiVolume {
        external_id: made.id,
        capacity: made.capacity,
        context: made.context,
        topologies: made.topologies,
        ..volume.clone()
    };
    // The other volume may have been registered, or renamed since it was created.
    if let Some(shared) = shared_storage(state, &made) {
        return Err(invalid(format!("{shared}: choose another name than {:?}", made.name))
            .with_kind(ErrorKind::Conflict));
    }
    Ok(made)
}

async fn expand<C: Cluster>(
    state: &State,
    plugin: &Plugin<'_, C>,
    upsert: &mut CsiUpsert,
) -> Result<(), ApiError> {
    plugin.require(ControllerCapability::Expand, "expanding volumes")?;
    if plugin.controller()?.1.instance.is_some_and(|instance| instance.expands_offline) {
        let id = &plugin.volume.plugin_id;
        let in_use = |error| {
            ApiError::internal(format!("CSI plugin {id} expands only volumes that are not in use: {error}"))
                .with_kind(ErrorKind::Conflict)
        };
        state.require_unpublished(plugin.volume).map_err(in_use)?;
    }
    let grown = plugin.call(ControllerCall::Expand).await?;
    upsert.volume.capacity = grown.capacity.max(upsert.volume.min_bytes);
    upsert.expand_on_nodes = grown.expand_on_nodes;
    Ok(())
}

/// Grows the file system wherever the volume is mounted now. Other nodes do so when they mount it.
async fn expand_on_nodes<C: Cluster>(backend: &C, wanted: &CsiVolume) -> Result<(), ApiError> {
    let state = backend.snapshot();
    let Some(volume) = state.csi().volume(&wanted.namespace, &wanted.id) else { return Ok(()) };
    let details = state.csi().details(volume);
    let plugin = Plugin { backend, volume, secrets: wanted.secrets.clone() };
    for (&node, publication) in &details.publications {
        if details.expand_on_nodes && publication.phase == PublicationPhase::Published {
            plugin.on(node, CsiOperation::ExpandOnNode).await.map_err(|error| {
                ApiError::internal(format!(
                    "the volume has grown, but not its file system on node {node}: {error}"
                ))
            })?;
        }
    }
    Ok(())
}
