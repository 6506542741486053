//! Access to the storage behind a CSI plugin.
//!
//! Plugins know nothing of namespaces, so ownership is derived: storage belongs to the namespace that has registered it, and a
//! snapshot to the owner of its source. A snapshot that cannot be traced may be anybody's backup, and is reserved for callers with
//! rights in every namespace.
//!
//! Limits: external IDs are opaque and compared as text.

use std::collections::HashMap;

use http::StatusCode;
use model::{ControllerCall, ControllerCapability, CsiError, CsiVolume};
use state::State;

use crate::ApiError;
use crate::authorize::{Authorized, Capability, On};
use crate::cluster::Cluster;
use crate::csi::Plugin;

/// Snapshots requested at a time while searching for one.
const SNAPSHOT_PAGE_SIZE: i32 = 500;
/// Pages after which the search gives up.
const MAX_SNAPSHOT_PAGES: usize = 1_000;

/// The namespaces that have registered each piece of storage, by plugin and external ID.
///
/// There can be several, because earlier releases allowed that.
pub(super) struct StorageOwners<'a>(HashMap<(&'a str, &'a str), Vec<&'a str>>);

impl<'a> StorageOwners<'a> {
    pub(super) fn new(state: &'a State) -> Self {
        let mut owners = Self(HashMap::new());
        state.csi().volumes().for_each(|volume| owners.insert(volume));
        owners
    }

    /// Whether the storage is unowned, or the caller has the route's capability in a namespace that owns it.
    pub(super) fn admits(&self, caller: &Authorized, plugin: &str, storage: &str) -> bool {
        let is_allowed = |namespace: &&str| caller.allows_wanted(On::Namespace(namespace));
        self.0.get(&(plugin, storage)).is_none_or(|owners| owners.iter().any(is_allowed))
    }

    /// Whether the storage has an owner other than the namespace of `volume`.
    pub(super) fn is_foreign(&self, volume: &CsiVolume, storage: &str) -> bool {
        let owners = self.0.get(&(volume.plugin_id.as_str(), storage));
        owners.is_some_and(|owners| !owners.contains(&volume.namespace.as_str()))
    }

    fn is_owned(&self, plugin: &str, storage: &str) -> bool {
        self.0.contains_key(&(plugin, storage))
    }

    fn insert(&mut self, volume: &'a CsiVolume) {
        self.0.entry((&volume.plugin_id, volume.remote_id())).or_default().push(&volume.namespace);
    }
}

/// Requires `plugin { policy = "read" }`, which every request that makes a plugin change storage needs.
pub(super) fn require_plugin_right(caller: &Authorized) -> Result<(), ApiError> {
    if caller.allows(Capability::Plugin("read"), On::Cluster) {
        Ok(())
    } else {
        Err(ApiError::permission_denied())
    }
}

/// Refuses new volumes whose storage belongs to another namespace, in the state or earlier in the list.
pub(super) fn check_claims<'a>(
    state: &'a State,
    volumes: impl IntoIterator<Item = &'a CsiVolume>,
) -> Result<(), ApiError> {
    let mut owners = StorageOwners::new(state);
    for volume in volumes {
        if state.csi().volume(&volume.namespace, &volume.id).is_some() {
            continue;
        }
        if owners.is_foreign(volume, volume.remote_id()) {
            return Err(foreign("storage", volume.remote_id()));
        }
        owners.insert(volume);
    }
    Ok(())
}

/// Refuses to fill the plugin's volume from a volume or snapshot of another namespace.
pub(super) async fn check_content_source<C: Cluster>(
    caller: &Authorized,
    state: &State,
    plugin: &Plugin<'_, C>,
) -> Result<(), ApiError> {
    let volume = plugin.volume;
    let owners = StorageOwners::new(state);
    if owners.is_foreign(volume, &volume.clone_id) {
        return Err(foreign("storage", &volume.clone_id));
    }

    let snapshot = &volume.snapshot_id;
    if snapshot.is_empty() {
        return Ok(());
    }
    match owned_source(&owners, plugin, snapshot).await {
        Ok(Some(source)) if owners.is_foreign(volume, &source) => Err(foreign("snapshot", snapshot)),
        Ok(Some(_)) => Ok(()),
        Ok(None) | Err(_) if is_allowed_everywhere(caller, state) => Ok(()),
        Ok(None) => Err(untraceable(snapshot)),
        Err(error) => Err(error.into()),
    }
}

/// Requires the route's capability in the namespace that owns a snapshot.
pub(super) async fn require_snapshot_owner<C: Cluster>(
    caller: &Authorized,
    plugin: &Plugin<'_, C>,
    snapshot: &str,
) -> Result<(), ApiError> {
    let state = plugin.backend.snapshot();
    if is_allowed_everywhere(caller, &state) {
        return Ok(());
    }

    let owners = StorageOwners::new(&state);
    match owned_source(&owners, plugin, snapshot).await? {
        Some(source) if owners.admits(caller, &plugin.volume.plugin_id, &source) => Ok(()),
        Some(_) => Err(foreign("snapshot", snapshot)),
        None => Err(untraceable(snapshot)),
    }
}

/// The refusal of something that another namespace owns. It does not name that namespace.
pub(super) fn foreign(noun: &str, id: &str) -> ApiError {
    ApiError::new(
        StatusCode::FORBIDDEN,
        format!("the {noun} {id:?} belongs to a volume of another namespace"),
    )
}

fn untraceable(snapshot: &str) -> ApiError {
    let message = format!(
        "the snapshot {snapshot:?} cannot be traced to a registered volume, so it needs csi-write-volume in every namespace"
    );
    ApiError::new(StatusCode::FORBIDDEN, message)
}

fn is_allowed_everywhere(caller: &Authorized, state: &State) -> bool {
    state.namespaces().all(|namespace| caller.allows_wanted(On::Namespace(&namespace.name)))
}

/// Asks the plugin which storage a snapshot was taken of; none if it cannot say or that storage is not registered.
async fn owned_source<C: Cluster>(
    owners: &StorageOwners<'_>,
    plugin: &Plugin<'_, C>,
    id: &str,
) -> Result<Option<String>, CsiError> {
    if !plugin.controller()?.1.controller_can(ControllerCapability::ListSnapshots) {
        return Ok(None);
    }

    let placeholder = CsiVolume { plugin_id: plugin.volume.plugin_id.clone(), ..CsiVolume::default() };
    let plugin = Plugin { backend: plugin.backend, volume: &placeholder, secrets: plugin.secrets.clone() };
    let mut token = String::new();
    for _ in 0..MAX_SNAPSHOT_PAGES {
        let page = plugin.call(ControllerCall::ListSnapshots { limit: SNAPSHOT_PAGE_SIZE, token }).await?;
        if let Some(snapshot) = page.snapshots.into_iter().find(|snapshot| snapshot.id == id) {
            return Ok(owners
                .is_owned(&plugin.volume.plugin_id, &snapshot.source)
                .then_some(snapshot.source));
        }
        if page.next_token.is_empty() {
            break;
        }
        token = page.next_token;
    }
    Ok(None)
}
