//! Reads of CSI volumes and plugins.
//!
//! Limits: the state has no table of plugins, so whatever shows the health of one scans all nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::CsiVolume;
use state::{State, Table};

use super::csi::LIST;
use super::reading::found;
use crate::authorize::{Capability, On};
use crate::cluster::Cluster;
use crate::filter::{EvaluateError, Filter};
use crate::read::{self, List, Paged, Records, Seek};
use crate::views::{
    self, CsiPluginHealth, CsiPluginStatus, CsiPluginStub, CsiVolumeStatus, CsiVolumeStub, VolumeStub,
};
use crate::{ApiError, Authorized, Call, Filtered, Json, PageKey, Reply};

/// The list of `GET /v1/volumes?type=csi`.
pub(super) struct CsiVolumes {
    pub(super) caller: Authorized,
}

impl List for CsiVolumes {
    type Record = (Arc<CsiVolume>, CsiPluginHealth);
    type Entry<'a> = VolumeStub<'a>;
    const TABLES: &'static [Table] = &[Table::CsiVolumes, Table::Allocs, Table::Nodes];

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Self::Record>, ApiError> {
        let plugins = views::csi_plugins(state).into_iter();
        let health: BTreeMap<_, _> = plugins.map(|(id, instances)| (id, instances.health())).collect();

        let volumes =
            state.csi().volumes_in(seek.namespaced(&seek.query.prefix, |namespace, id| (namespace, id)));
        Ok(seek.ordered(volumes.map(move |volume| {
            (Arc::clone(volume), health.get(volume.plugin_id.as_str()).cloned().unwrap_or_default())
        })))
    }

    fn needs_scan(&self, _: Seek<'_>) -> bool {
        true
    }

    fn includes(&self, state: &State, seek: Seek<'_>, (volume, _): &Self::Record) -> bool {
        let node = seek.query.raw.text("node_id");
        let is_on_node =
            || state.csi().uses_of(volume).any(|(_, usage)| usage.node.to_string().starts_with(node));
        self.caller.allows(LIST[0], On::Namespace(&volume.namespace))
            && volume.id.starts_with(&seek.query.prefix)
            && volume.plugin_id.starts_with(seek.query.raw.text("plugin_id"))
            && (node.is_empty() || is_on_node())
    }

    fn scope((volume, _): &Self::Record) -> On<'_> {
        On::Namespace(&volume.namespace)
    }

    fn entry<'a>(&self, state: &'a State, (volume, health): &'a Self::Record) -> VolumeStub<'a> {
        VolumeStub::Csi(CsiVolumeStub::new(state, volume, health.clone()))
    }
}

impl Paged for CsiVolumes {
    fn key(_: Seek<'_>, (volume, _): &Self::Record) -> PageKey {
        PageKey::Namespaced { namespace: volume.namespace.clone(), id: volume.id.clone() }
    }

    fn matches(&self, _: &State, (volume, _): &Self::Record, filter: &Filter) -> Result<bool, EvaluateError> {
        filter.matches(&views::redacted_csi_volume(volume))
    }
}

/// `GET /v1/volume/csi/:id`
pub(super) async fn one<C: Cluster>(call: Call<C>) -> Result<Json<CsiVolumeStatus<'static>>, ApiError> {
    read::scanned(&call, CsiVolumes::TABLES, |state, _| {
        let volume = state.csi().volume(&call.query.namespace, call.param("id"));
        let volume = found(&call, volume, state.indexes.of(Table::CsiVolumes), "volume not found")?;
        Json::new(&CsiVolumeStatus::new(state, volume))
    })
    .await
}

/// `GET /v1/plugins`: nothing without a type, an empty body for one that is not known.
pub(super) async fn plugins<C: Cluster>(
    call: Call<C>,
) -> Result<Json<Vec<&'static CsiPluginStub>>, ApiError> {
    match call.query.raw.text("type") {
        "" => Json::list(&Filtered::default()),
        "csi" => read::page(&call, Plugins).await,
        _ => Ok(Json::assume(Reply::empty())),
    }
}

struct Plugins;

impl List for Plugins {
    type Record = CsiPluginStub;
    type Entry<'a> = &'a CsiPluginStub;
    const TABLES: &'static [Table] = &[Table::Nodes];

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, CsiPluginStub>, ApiError> {
        let plugins =
            views::csi_plugins(state).into_iter().filter(|(id, _)| id.starts_with(&seek.query.prefix));
        let stubs: Vec<_> = plugins.map(|(id, instances)| CsiPluginStub::new(id, &instances)).collect();
        Ok(seek.ordered(stubs.into_iter()))
    }

    fn needs_scan(&self, _: Seek<'_>) -> bool {
        true
    }

    fn scope(_: &CsiPluginStub) -> On<'_> {
        On::Cluster
    }

    fn entry<'a>(&self, _: &State, plugin: &'a CsiPluginStub) -> &'a CsiPluginStub {
        plugin
    }
}

impl Paged for Plugins {
    fn key(_: Seek<'_>, plugin: &CsiPluginStub) -> PageKey {
        PageKey::Id(plugin.id.clone())
    }
}

/// `GET /v1/plugin/csi/:id`
pub(super) async fn one_plugin<C: Cluster>(
    call: Call<C>,
) -> Result<Json<CsiPluginStatus<'static>>, ApiError> {
    let id = call.param("id");
    read::scanned_selection(&call, &[Table::Nodes, Table::Allocs], |state| {
        let instances = views::csi_plugins(state).remove(id).ok_or_else(|| {
            ApiError::not_found("plugin not found").with_meta(call.read_meta(state.indexes.of(Table::Nodes)))
        })?;
        let may_read = |namespace: &str| {
            call.authorized.allows(Capability::Namespace("read-job"), On::Namespace(namespace))
        };
        Json::new(&CsiPluginStatus::new(state, id, &instances, may_read))
    })
    .await
}

/// Collects the IDs of all plugins, in slices.
pub(super) async fn plugin_ids<'a, C: Cluster>(
    call: &Call<C>,
    state: &'a State,
) -> Result<BTreeSet<&'a str>, ApiError> {
    let (mut ids, mut pace) = (BTreeSet::new(), call.account.pace());
    for node in state.nodes() {
        pace.step().await?;
        ids.extend(views::csi_plugin_ids(node));
    }
    Ok(ids)
}
