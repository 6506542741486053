//! `/v1/volume/csi/…`, `/v1/volumes/external`, `/v1/volumes/snapshot`, `/v1/plugins`: container storage.
//!
//! This file has the route table and what the handlers in `csi_*.rs` share.

use api::request::CsiSnapshotsRequest;
use model::CsiVolume;
use model::document::GoMap;
use state::apply::CsiCommand;
use state::{Command, State};

use super::csi_reads::{one, one_plugin, plugins};
use super::csi_register::{Request, create, register};
use super::csi_remove::{delete, deregister, detach};
use super::csi_storage::{create_snapshots, delete_snapshot, external_volumes, snapshots};
use super::detached::detached;
use super::errors::not_applied;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, Route};

const READ: &[Capability] = &[Capability::Namespace("csi-read-volume")];
pub(super) const LIST: &[Capability] = &[Capability::Namespace("csi-list-volume")];
const WRITE: &[Capability] = &[Capability::Namespace("csi-write-volume")];
const MOUNT: &[Capability] = &[Capability::Namespace("csi-mount-volume")];

/// The endpoints of container storage.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = |method, path, capability, reach, handler: Handler<C>| Route {
        method,
        path,
        capability,
        scope: Scope::Namespace,
        filter: Filter::None,
        reach,
        handler,
    };
    let plugin = |path, right: &'static [Capability], handler: Handler<C>| Route {
        scope: Scope::Cluster,
        ..route(Method::Get, path, right, Reach::Region, handler)
    };
    let (region, leader) = (Reach::Region, Reach::Leader);

    let of_storage =
        |list: Handler<C>| list.texts(&["plugin_id", "next_token"]).numbers(&["per_page"]).never_blocks();
    let register = || detached(register::<C>).takes::<Request>();
    let deregister = detached(deregister::<C>).flags(&["force"]);
    let create = detached(create::<C>).takes::<Request>();
    let detach = detached(detach::<C>).texts(&["node"]);
    let create_snapshots = handler(create_snapshots::<C>).takes::<CsiSnapshotsRequest>();
    let delete_snapshot = handler(delete_snapshot::<C>).texts(&["plugin_id", "snapshot_id"]);
    let plugins = handler(plugins::<C>).paged().texts(&["type"]);
    vec![
        route(Method::Write, "/v1/volumes", WRITE, leader, register()),
        route(Method::Get, "/v1/volume/csi/*id", READ, region, handler(one::<C>)),
        route(Method::Put, "/v1/volume/csi/*id", WRITE, leader, register()),
        route(Method::Delete, "/v1/volume/csi/*id", WRITE, leader, deregister),
        route(Method::Put, "/v1/volume/csi/*id/create", WRITE, leader, create),
        route(Method::Delete, "/v1/volume/csi/*id/delete", WRITE, leader, detached(delete::<C>)),
        route(Method::Delete, "/v1/volume/csi/*id/detach", MOUNT, leader, detach),
        route(Method::Get, "/v1/volumes/external", LIST, region, of_storage(handler(external_volumes::<C>))),
        route(Method::Get, "/v1/volumes/snapshot", LIST, region, of_storage(handler(snapshots::<C>))),
        route(Method::Write, "/v1/volumes/snapshot", WRITE, leader, create_snapshots),
        route(Method::Delete, "/v1/volumes/snapshot", WRITE, leader, delete_snapshot),
        Route { filter: Filter::Entries, ..plugin("/v1/plugins", &[Capability::Plugin("list")], plugins) },
        plugin("/v1/plugin/csi/:id", &[Capability::Plugin("read")], handler(one_plugin::<C>)),
    ]
}

/// Commits a command and returns its index.
pub(super) async fn commit<C: Cluster>(call: &Call<C>, command: CsiCommand) -> Result<u64, ApiError> {
    let applied = call.propose(Command::Csi(command)).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    Ok(applied.index)
}

/// Says which other volume has the same storage, if one does. Those of other namespaces are not named.
pub(super) fn shared_storage(state: &State, volume: &CsiVolume) -> Option<String> {
    let storage = volume.remote_id();
    let other = state.csi().volumes().find(|other| {
        other.plugin_id == volume.plugin_id && other.remote_id() == storage && other.key() != volume.key()
    })?;
    Some(if other.namespace == volume.namespace {
        format!("the storage {storage:?} belongs to volume {:?}", other.id)
    } else {
        format!("the storage {storage:?} belongs to a volume of another namespace")
    })
}

/// The secrets in the header `X-Nomad-CSI-Secrets: key=value,key=value`.
pub(super) fn header_secrets<C: Cluster>(call: &Call<C>) -> Result<GoMap, ApiError> {
    let header = call.parts.headers.get("x-nomad-csi-secrets").map(|value| value.as_bytes());
    let text = String::from_utf8_lossy(header.unwrap_or_default());
    let pairs = text.split(',').filter(|pair| !pair.is_empty()).map(|pair| pair.split_once('='));
    let secrets = pairs.map(|pair| pair.map(|(key, value)| (key.trim().to_owned(), value.to_owned())));
    secrets
        .collect::<Option<_>>()
        .ok_or_else(|| ApiError::bad_request("X-Nomad-CSI-Secrets: expected key=value,key=value"))
}
