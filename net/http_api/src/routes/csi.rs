//! `/v1/volume/csi/…`, `/v1/volumes/external`, `/v1/volumes/snapshot`, `/v1/plugins`: container storage.
//!
//! This file has the route table and the reads; the files `csi_*.rs` have what involves a plugin.

use std::sync::Arc;

use model::CsiVolume;
use model::document::GoMap;
use serde_json::Value;
use state::apply::CsiCommand;
use state::{Command, State, Table};

use super::csi_register::{create, register};
use super::csi_remove::{delete, deregister, detach};
use super::csi_storage::{create_snapshots, delete_snapshot, external_volumes, snapshots};
use super::derived::derived;
use super::detached::detached;
use super::errors::not_applied;
use super::reading::{Entry, Listing, found, in_namespace, object};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, Order, PageKey, Read, Reply, Route, views};

const READ: &[Capability] = &[Capability::Namespace("csi-read-volume")];
const LIST: &[Capability] = &[Capability::Namespace("csi-list-volume")];
const WRITE: &[Capability] = &[Capability::Namespace("csi-write-volume")];
const MOUNT: &[Capability] = &[Capability::Namespace("csi-mount-volume")];
/// The tables that the view of a volume depends on.
const SHOWN: [Table; 3] = [Table::CsiVolumes, Table::Allocs, Table::Nodes];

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
    vec![
        route(Method::Write, "/v1/volumes", WRITE, leader, detached(register::<C>)),
        route(Method::Get, "/v1/volume/csi/*id", READ, region, handler(one::<C>)),
        route(Method::Put, "/v1/volume/csi/*id", WRITE, leader, detached(register::<C>)),
        route(Method::Delete, "/v1/volume/csi/*id", WRITE, leader, detached(deregister::<C>)),
        route(Method::Put, "/v1/volume/csi/*id/create", WRITE, leader, detached(create::<C>)),
        route(Method::Delete, "/v1/volume/csi/*id/delete", WRITE, leader, detached(delete::<C>)),
        route(Method::Delete, "/v1/volume/csi/*id/detach", MOUNT, leader, detached(detach::<C>)),
        route(Method::Get, "/v1/volumes/external", LIST, region, handler(external_volumes::<C>)),
        route(Method::Get, "/v1/volumes/snapshot", LIST, region, handler(snapshots::<C>)),
        route(Method::Write, "/v1/volumes/snapshot", WRITE, leader, handler(create_snapshots::<C>)),
        route(Method::Delete, "/v1/volumes/snapshot", WRITE, leader, handler(delete_snapshot::<C>)),
        Route {
            filter: Filter::Entries,
            ..plugin("/v1/plugins", &[Capability::Plugin("list")], handler(plugins::<C>))
        },
        plugin("/v1/plugin/csi/:id", &[Capability::Plugin("read")], handler(one_plugin::<C>)),
    ]
}

/// `GET /v1/volumes?type=csi`
pub(super) async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let listing = Listing { call: &call, tables: &SHOWN, order: Order::of(&call.query) };
    let (plugin, node) = (call.query.raw.text("plugin_id"), call.query.raw.text("node_id"));
    let may_see = |namespace: &str| {
        in_namespace(&call, namespace) && call.authorized.allows(LIST[0], On::Namespace(namespace))
    };
    listing
        .answer(|state| {
            let plugins = views::csi_plugins(state);
            let is_on = |volume: &CsiVolume| {
                let mut uses = state.csi().uses_of(volume);
                node.is_empty() || uses.any(|(_, one)| one.node.to_string().starts_with(node))
            };
            let wanted = state.csi().volumes().filter(|volume| {
                may_see(&volume.namespace)
                    && volume.id.starts_with(&call.query.prefix)
                    && volume.plugin_id.starts_with(plugin)
                    && is_on(volume)
            });
            let entry = |volume: &Arc<CsiVolume>| Entry {
                namespace: Some(volume.namespace.clone()),
                key: PageKey::Namespaced { namespace: volume.namespace.clone(), id: volume.id.clone() },
                document: views::csi_document(volume),
                stub: views::csi_volume_stub(state, volume, &plugins),
            };
            Ok(wanted.map(entry).collect())
        })
        .await
}

/// `GET /v1/volume/csi/:id`
async fn one<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    object(&call, &SHOWN, |state| {
        let volume = state.csi().volume(&call.query.namespace, call.param("id"));
        let volume = found(&call, volume, state.indexes.of(Table::CsiVolumes), "volume not found")?;
        Ok(Read { index: state.indexes.newest(&SHOWN), value: views::csi_volume(state, volume) })
    })
    .await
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

/// `GET /v1/plugins`: nothing without a type, an empty body for one that is not known.
async fn plugins<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    match call.query.raw.text("type") {
        "" => return Reply::list(&call.authorized.filter(Vec::<Value>::new(), |_| On::Cluster)),
        "csi" => {}
        _ => return Ok(Reply::empty()),
    }
    let listing = Listing { call: &call, tables: &[Table::Nodes], order: Order::of(&call.query) };
    listing
        .answer(|state| {
            let plugins = views::csi_plugins(state).into_iter();
            let entry = |(id, nodes): (&str, _)| {
                let stub = views::csi_plugin_stub(id, &nodes);
                Entry { namespace: None, key: PageKey::Id(id.to_owned()), document: stub.clone(), stub }
            };
            Ok(plugins.filter(|(id, _)| id.starts_with(&call.query.prefix)).map(entry).collect())
        })
        .await
}

/// `GET /v1/plugin/csi/:id`
async fn one_plugin<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    derived(&call, &[Table::Nodes, Table::Allocs], |state| {
        let plugins = views::csi_plugins(state);
        let nodes = plugins.get(call.param("id"));
        let missing = || {
            ApiError::not_found("plugin not found").with_meta(call.read_meta(state.indexes.of(Table::Nodes)))
        };
        let may_read = |namespace: &str| {
            call.authorized.allows(Capability::Namespace("read-job"), On::Namespace(namespace))
        };
        Ok(views::csi_plugin(state, call.param("id"), nodes.ok_or_else(missing)?, may_read))
    })
    .await
}
