//! `/v1/volumes` and `/v1/volumes/claims`.
//!
//! Limits: host volumes and claims are stored by ID alone, so a list across namespaces is sorted first.

use std::ops::Bound::{Excluded, Included};
use std::sync::Arc;

use model::{DynamicVolume, Name, VolumeClaim};
use state::tables::Span;
use state::{State, Table};

use super::csi_reads::CsiVolumes;
use super::reading::as_id;
use super::volumes::READ;
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::filter::{EvaluateError, Filter};
use crate::read::{self, List, Paged, Records, Seek};
use crate::views::{Doc, VolumeStub};
use crate::{ApiError, Authorized, Call, Filtered, Json, PageKey};

/// `GET /v1/volumes`: nothing without a type.
pub(super) async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<VolumeStub<'static>>>, ApiError> {
    let caller = call.authorized.clone();
    match call.query.raw.text("type") {
        "host" => read::page(&call, HostVolumes { caller }).await,
        "csi" => read::page(&call, CsiVolumes { caller }).await,
        "" => Json::list(&Filtered::default()),
        _ => Err(ApiError::resource_not_found()),
    }
}

/// `GET /v1/volumes/claims`
pub(super) async fn claims<C: Cluster>(
    call: Call<C>,
) -> Result<Json<Vec<Doc<'static, VolumeClaim>>>, ApiError> {
    read::page(&call, Claims).await
}

struct HostVolumes {
    caller: Authorized,
}

impl List for HostVolumes {
    type Record = Arc<DynamicVolume>;
    type Entry<'a> = VolumeStub<'a>;
    const TABLES: &'static [Table] = &[Table::Volumes];

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Self::Record>, ApiError> {
        Ok(by_namespace(seek, state.volumes_in(ids(seek)), |volume| &volume.namespace))
    }

    fn needs_scan(&self, seek: Seek<'_>) -> bool {
        seek.query.all_namespaces()
    }

    fn includes(&self, state: &State, seek: Seek<'_>, volume: &Self::Record) -> bool {
        seek.has_namespace(&volume.namespace)
            && self.caller.allows(READ[0], Self::scope(volume))
            && fits(seek, &[("node_id", volume.node_id.as_str()), ("node_pool", state.volume_pool(volume))])
    }

    fn scope(volume: &Self::Record) -> On<'_> {
        On::Namespace(&volume.namespace)
    }

    fn entry<'a>(&self, state: &'a State, volume: &'a Self::Record) -> VolumeStub<'a> {
        VolumeStub::host(state, volume)
    }
}

impl Paged for HostVolumes {
    fn key(_: Seek<'_>, volume: &Self::Record) -> PageKey {
        PageKey::Namespaced { namespace: volume.namespace.clone(), id: volume.id.clone() }
    }

    fn matches(&self, state: &State, volume: &Self::Record, filter: &Filter) -> Result<bool, EvaluateError> {
        filter.matches(&Doc::host_volume(state, volume))
    }
}

struct Claims;

impl List for Claims {
    type Record = Arc<VolumeClaim>;
    type Entry<'a> = Doc<'a, VolumeClaim>;
    const TABLES: &'static [Table] = &[Table::VolumeClaims];

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Self::Record>, ApiError> {
        Ok(by_namespace(seek, state.volume_claims_in(ids(seek)), |claim| &claim.namespace))
    }

    fn needs_scan(&self, seek: Seek<'_>) -> bool {
        seek.query.all_namespaces()
    }

    fn includes(&self, _: &State, seek: Seek<'_>, claim: &Self::Record) -> bool {
        let fields = [
            ("job_id", &*claim.job_id),
            ("task_group", &claim.task_group),
            ("volume_name", &claim.volume_name),
        ];
        seek.has_namespace(&claim.namespace) && fits(seek, &fields)
    }

    fn scope(claim: &Self::Record) -> On<'_> {
        On::Namespace(&claim.namespace)
    }

    fn entry<'a>(&self, _: &State, claim: &'a Self::Record) -> Doc<'a, VolumeClaim> {
        Doc::Borrowed(claim)
    }
}

impl Paged for Claims {
    fn key(_: Seek<'_>, claim: &Self::Record) -> PageKey {
        PageKey::Namespaced { namespace: claim.namespace.clone(), id: claim.id.clone() }
    }
}

/// Returns the UUIDs with the query's prefix; within one namespace, only those from its token on.
fn ids(seek: Seek<'_>) -> Span<Name> {
    let prefix = as_id(&seek.query.prefix);
    let end = format!("{prefix}{}", char::MAX);
    seek.narrow((Included(prefix.into()), Excluded(end.into())), |token| {
        let (namespace, id) = token.split_once('.')?;
        (namespace == seek.query.namespace && !seek.query.all_namespaces()).then(|| id.into())
    })
}

/// Puts records with rising IDs into the order of the list.
fn by_namespace<'a, T: Send + Sync + 'a>(
    seek: Seek<'_>,
    records: impl DoubleEndedIterator<Item = &'a Arc<T>> + Send + 'a,
    namespace: fn(&T) -> &str,
) -> Records<'a, Arc<T>> {
    if !seek.query.all_namespaces() {
        return seek.ordered(records.cloned());
    }

    let mut sorted: Vec<_> = records.collect();
    sorted.sort_by_key(|&record| namespace(record));
    seek.ordered(sorted.into_iter().cloned())
}

/// Whether each of these parameters is missing from the query, or has the value next to it.
fn fits(seek: Seek<'_>, fields: &[(&str, &str)]) -> bool {
    fields.iter().all(|&(name, value)| ["", value].contains(&seek.query.raw.text(name)))
}
