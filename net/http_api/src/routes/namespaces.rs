//! `/v1/namespaces` and `/v1/namespace/:name`.

use std::sync::Arc;

use model::{Name, Namespace, NamespaceDraft, errors_occurred};
use state::{Command, State, Table};

use super::errors::not_applied;
use super::reading::{Entry, Listing, found, object};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, Meta, Order, PageKey, Read, Reply, Route, views};

/// The endpoints of namespaces.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let get = |path, scope, filter, handler: Handler<C>| Route {
        method: Method::Get,
        path,
        capability: &[Capability::AnyToken],
        scope,
        filter,
        reach: Reach::Region,
        handler,
    };
    let write = |method, path, handler: Handler<C>| Route {
        method,
        path,
        capability: &[Capability::Management],
        scope: Scope::Cluster,
        filter: Filter::None,
        reach: Reach::AuthoritativeRegion,
        handler,
    };
    vec![
        get("/v1/namespaces", Scope::Open, Filter::Entries, handler(list::<C>)),
        get("/v1/namespace/:name", Scope::Object, Filter::None, handler(one::<C>)),
        write(Method::Write, "/v1/namespace", handler(upsert::<C>)),
        write(Method::Write, "/v1/namespaces", handler(upsert::<C>)),
        write(Method::Write, "/v1/namespace/:name", handler(upsert_named::<C>)),
        write(Method::Delete, "/v1/namespace/:name", handler(delete::<C>)),
    ]
}

/// `GET /v1/namespaces`
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let listing = Listing { call: &call, tables: &[Table::Namespaces], order: Order::of(&call.query) };
    listing
        .answer(|state| {
            let wanted = state.namespaces().filter(|one| one.name.starts_with(&call.query.prefix));
            let entry = |one: &Arc<Namespace>| Entry {
                namespace: Some(one.name.clone()),
                key: PageKey::Id(one.name.clone()),
                document: views::namespace(one),
                stub: views::namespace(one),
            };
            Ok(wanted.map(entry).collect())
        })
        .await
}

/// `GET /v1/namespace/:name`
async fn one<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    call.authorized.require(On::Namespace(call.param("name")))?;
    object(&call, &[Table::Namespaces], |state| {
        let table = state.indexes.of(Table::Namespaces);
        let one = found(&call, state.namespace(call.param("name")), table, "Namespace not found")?;
        Ok(Read { index: one.modify_index.max(1), value: views::namespace(one) })
    })
    .await
}

/// `PUT /v1/namespace`
async fn upsert<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let namespace = read(&mut call).await?;
    commit(&call, Command::UpsertNamespace(Box::new(namespace))).await
}

/// `PUT /v1/namespace/:name`
async fn upsert_named<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let namespace = read(&mut call).await?;
    if namespace.name != call.param("name") {
        return Err(ApiError::bad_request("Namespace name does not match request path"));
    }
    commit(&call, Command::UpsertNamespace(Box::new(namespace))).await
}

async fn read<C: Cluster>(call: &mut Call<C>) -> Result<Namespace, ApiError> {
    let body = call.take_json().await?;
    let draft = NamespaceDraft::from_json(&body).map_err(|error| ApiError::bad_request(error.to_string()))?;
    let namespace = draft.into_namespace();
    namespace.check_cluster_rules().map_err(|error| ApiError::bad_request(error.to_string()))?;
    let fits = |c: char| c.is_ascii_alphanumeric() || c == '-';
    if namespace.name.is_empty() || namespace.name.len() > 128 || !namespace.name.chars().all(fits) {
        return Err(ApiError::internal(format!(
            "invalid name {:?}. Must match regex ^[a-zA-Z0-9-]{{1,128}}$",
            namespace.name
        )));
    }
    if namespace.description.len() > 256 {
        return Err(ApiError::internal("description longer than 256"));
    }
    Ok(namespace)
}

/// `DELETE /v1/namespace/:name`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (state, name) = (call.backend.snapshot(), call.param("name"));
    if state.namespace(name).is_none() {
        return Err(ApiError::internal("namespace not found"));
    }
    let uses = uses(&state, name, call.backend.region());
    if !uses.is_empty() {
        return Err(ApiError::internal(errors_occurred(&uses)));
    }
    commit(&call, Command::DeleteNamespace(Name::from(name))).await
}

/// Returns the reasons that a namespace cannot be deleted.
fn uses(state: &State, name: &str, region: &str) -> Vec<String> {
    let jobs = state.jobs().any(|job| job.namespace == name && job.status != "dead");
    let allocs = state.allocs().any(|alloc| alloc.job.namespace == name && !alloc.is_terminal());
    let variables = state.variables_below(&Name::from(name), "").next().is_some();
    let volumes = state.volumes().any(|volume| volume.namespace == name);
    let found = [
        (jobs, "has non-terminal jobs"),
        (allocs, "has non-terminal allocations"),
        (variables, "has variables associated with it"),
        (volumes, "has volumes associated with it"),
    ];
    let text = |what| format!("namespace {name:?} {what} in regions: [{region}]");
    found.into_iter().filter(|(uses, _)| *uses).map(|(_, what)| text(what)).collect()
}

async fn commit<C: Cluster>(call: &Call<C>, command: Command) -> Result<Reply, ApiError> {
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    Ok(Reply::empty().with_meta(Meta::write(applied.index)))
}
