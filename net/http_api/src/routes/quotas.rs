//! `/v1/quotas`, `/v1/quota/:name` and what is used of them.

use std::sync::Arc;

use http::StatusCode;
use model::{
    DeviceAsk, Name, Quota, QuotaLimit, QuotaResources, QuotaSpec, QuotaSpecDraft, QuotaStorage, Share,
};
use serde_json::{Map, Value, json};
use state::apply::QuotaCommand;
use state::{Command, State, Table};

use super::errors::not_applied;
use super::reading::{Entry, Listing, found, object};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::hash;
use crate::{ApiError, Authorized, Call, Meta, Order, PageKey, Read, Reply, Route};

/// Tables that decide who may see a quota.
const SPECS: [Table; 2] = [Table::Quotas, Table::Namespaces];
/// Tables that decide what is used of one.
const USES: [Table; 5] = [Table::Quotas, Table::Namespaces, Table::Allocs, Table::Variables, Table::Volumes];
/// Bytes of the unit in which storage is limited.
const MIB: u64 = 1 << 20;

/// The endpoints of quotas.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let get = |path, filter, handler: Handler<C>| Route {
        method: Method::Get,
        path,
        capability: &[Capability::AnyToken],
        scope: Scope::Open,
        filter,
        reach: Reach::Region,
        handler,
    };
    let write = |method, path, handler: Handler<C>| {
        Route::of_cluster(method, path, &[Capability::QuotaWrite], Reach::AuthoritativeRegion, handler)
    };
    vec![
        get("/v1/quotas", Filter::Entries, handler(list::<C>)),
        get("/v1/quota-usages", Filter::Entries, handler(usages::<C>)),
        get("/v1/quota/usage/:name", Filter::None, handler(usage::<C>)),
        get("/v1/quota/:name", Filter::None, handler(one::<C>)),
        write(Method::Write, "/v1/quota", handler(upsert::<C>)),
        write(Method::Write, "/v1/quota/:name", handler(upsert::<C>)),
        write(Method::Delete, "/v1/quota/:name", handler(delete::<C>)),
    ]
}

/// Whether the caller has access to a namespace with this quota. One that no namespace has needs `quota:read`.
pub(super) fn is_visible<C: Cluster>(call: &Call<C>, state: &State, quota: &Quota) -> bool {
    is_name_visible(&call.authorized, state, &quota.spec.name)
}

/// The same for a quota that may be gone.
pub(super) fn is_name_visible(authorized: &Authorized, state: &State, name: &str) -> bool {
    let mut namespaces = state.namespaces_of_quota(name).peekable();
    if namespaces.peek().is_none() {
        return authorized.allows(Capability::QuotaRead, On::Cluster);
    }
    namespaces.any(|namespace| authorized.allows(Capability::AnyToken, On::Namespace(namespace)))
}

/// Whether the caller has `quota:read` or a quota of its own.
pub(super) fn may_list<C: Cluster>(call: &Call<C>) -> bool {
    let state = call.backend.snapshot();
    call.authorized.allows(Capability::QuotaRead, On::Cluster)
        || state.quotas().any(|quota| is_visible(call, &state, quota))
}

/// Answers with the quotas that the caller may see.
async fn answer<C: Cluster>(
    call: &Call<C>,
    tables: &[Table],
    show: fn(&State, &Quota) -> Value,
) -> Result<Reply, ApiError> {
    if !may_list(call) {
        return Err(ApiError::permission_denied());
    }

    let listing = Listing { call, tables, order: Order::of(&call.query) };
    listing
        .answer(|state| {
            let wanted = state.quotas().filter(|one| one.spec.name.starts_with(&call.query.prefix));
            let seen = wanted.filter(|quota| is_visible(call, state, quota));
            let entry = |one: &Arc<Quota>| {
                let document = show(state, one);
                let key = PageKey::Id(one.spec.name.clone());
                Entry { namespace: None, key, stub: document.clone(), document }
            };
            Ok(seen.map(entry).collect())
        })
        .await
}

/// `GET /v1/quotas`
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    answer(&call, &SPECS, |_, quota| quota.spec.to_json()).await
}

/// `GET /v1/quota-usages`
async fn usages<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    answer(&call, &USES, usage_of).await
}

/// Answers with one quota that the caller may see.
async fn answer_one<C: Cluster>(
    call: &Call<C>,
    tables: &[Table],
    show: fn(&State, &Quota) -> Value,
) -> Result<Reply, ApiError> {
    object(call, tables, |state| {
        let index = state.indexes.newest(tables).max(1);
        let quota = state.quota(call.param("name"));
        let is_allowed = match quota {
            Some(quota) => is_visible(call, state, quota),
            None => call.authorized.allows(Capability::QuotaRead, On::Cluster),
        };
        if !is_allowed {
            return Err(ApiError::permission_denied());
        }

        let quota = found(call, quota, index, "quota not found")?;
        Ok(Read { index, value: show(state, quota) })
    })
    .await
}

/// `GET /v1/quota/:name`
async fn one<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    answer_one(&call, &SPECS, |_, quota| quota.spec.to_json()).await
}

/// `GET /v1/quota/usage/:name`
async fn usage<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    answer_one(&call, &USES, usage_of).await
}

/// Renders the usage of a quota in this region, under the hash of the limit that applies here.
fn usage_of(state: &State, quota: &Quota) -> Value {
    let spec = &quota.spec;
    let mut used = Map::new();
    if let Some(limit) = quota.limit() {
        let name = &spec.name;
        let taken = state.quota_use(name);
        let signed = |number: u64| i64::try_from(number).unwrap_or(i64::MAX);
        let devices = limit.region_limit.devices.iter().map(|device| {
            let amount = taken.devices_like(&device.name);
            // Nomad's clients read `Count` as an integer, so the exact amount has a field of its own.
            let count = amount.ceil();
            let share = (amount != Share::devices(count)).then(|| amount.as_f64());
            DeviceAsk { name: device.name.clone(), count, share, ..DeviceAsk::default() }
        });
        let variables_mb = signed(state.quota_variables(name).div_ceil(MIB));
        let host_volumes_mb = signed(state.quota_volumes(name).div_ceil(MIB));
        let region_limit = QuotaResources {
            cpu: signed(taken.cpu_mhz),
            cores: signed(taken.cores),
            memory_mb: signed(taken.memory_mb),
            memory_max_mb: signed(taken.memory_max_mb),
            devices: devices.collect(),
            storage: QuotaStorage { variables_mb, host_volumes_mb },
            ..QuotaResources::default()
        };
        let (region, hash) = (limit.region.clone(), limit.hash.clone());
        let view = QuotaLimit { region, region_limit, variables_limit: variables_mb, hash: hash.clone() };
        used.insert(hash, view.to_json());
    }
    json!({
        "Name": spec.name, "Used": used,
        "CreateIndex": spec.create_index, "ModifyIndex": state.indexes.newest(&USES),
    })
}

/// `PUT /v1/quota` and `PUT /v1/quota/:name`
async fn upsert<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    let draft = QuotaSpecDraft::from_json(&body).map_err(|error| ApiError::bad_request(error.to_string()))?;
    let spec = draft.resolve().normalised().map_err(|error| ApiError::bad_request(error.to_string()))?;
    let path = call.parts.uri.path().trim_end_matches('/');
    if path != "/v1/quota" && call.param("name") != spec.name {
        return Err(ApiError::bad_request("Quota name does not match request path"));
    }
    let quota = Quota { spec: with_hashes(spec), region: Name::from(call.backend.region()) };
    commit(&call, QuotaCommand::Upsert(Box::new(quota))).await
}

/// Gives the specification and its limits the hashes by which they are told apart.
fn with_hashes(mut spec: QuotaSpec) -> QuotaSpec {
    for limit in &mut spec.limits {
        limit.hash = hash(limit.to_json());
    }
    spec.hash = hash(spec.to_json());
    spec
}

/// `DELETE /v1/quota/:name`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    commit(&call, QuotaCommand::Delete(Name::from(call.param("name")))).await
}

async fn commit<C: Cluster>(call: &Call<C>, command: QuotaCommand) -> Result<Reply, ApiError> {
    let applied = call.propose(Command::Quota(command)).await?;
    applied.reply.as_ref().map_err(|error| match error {
        state::ApplyError::QuotaNotFound(_) => ApiError::new(StatusCode::NOT_FOUND, "quota not found"),
        other => not_applied(other),
    })?;
    Ok(Reply::empty().with_meta(Meta::write(applied.index)))
}
