//! `/v1/quotas`, `/v1/quota/:name` and what is used of them.

use std::sync::Arc;

use http::StatusCode;
use model::{Name, Quota, QuotaSpec};
use state::apply::QuotaCommand;
use state::{Command, State, Table};

use super::errors::not_applied;
use super::reading::found;
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::{Doc, QuotaUsage, Sent, hash};
use crate::{ApiError, Authorized, Call, Json, Meta, PageKey, Reply, Route};

/// Tables that decide who may see a quota.
const SPECS: [Table; 2] = [Table::Quotas, Table::Namespaces];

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
        get("/v1/quotas", Filter::Entries, handler(list::<C>).paged()),
        get("/v1/quota-usages", Filter::Entries, handler(usages::<C>).paged()),
        get("/v1/quota/usage/:name", Filter::None, handler(usage::<C>)),
        get("/v1/quota/:name", Filter::None, handler(one::<C>)),
        write(Method::Write, "/v1/quota", handler(upsert::<C>).takes::<Sent<QuotaSpec>>()),
        write(Method::Write, "/v1/quota/:name", handler(upsert::<C>).takes::<Sent<QuotaSpec>>()),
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

/// `GET /v1/quotas`
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<Doc<'static, QuotaSpec>>>, ApiError> {
    if !may_list(&call) {
        return Err(ApiError::permission_denied());
    }
    read::page(&call, Quotas { caller: call.authorized.clone() }).await
}

struct Quotas {
    caller: Authorized,
}

impl List for Quotas {
    type Record = Arc<Quota>;
    type Entry<'a> = Doc<'a, QuotaSpec>;
    const TABLES: &'static [Table] = &SPECS;

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Arc<Quota>>, ApiError> {
        Ok(seek.ordered(state.quotas_in(seek.names(&seek.query.prefix)).cloned()))
    }

    fn includes(&self, state: &State, _: Seek<'_>, quota: &Arc<Quota>) -> bool {
        is_name_visible(&self.caller, state, &quota.spec.name)
    }

    fn scope(_: &Arc<Quota>) -> On<'_> {
        On::Cluster
    }

    fn entry<'a>(&self, _: &State, quota: &'a Arc<Quota>) -> Doc<'a, QuotaSpec> {
        Doc::Borrowed(&quota.spec)
    }
}

impl Paged for Quotas {
    fn key(_: Seek<'_>, quota: &Arc<Quota>) -> PageKey {
        PageKey::Id(quota.spec.name.clone())
    }
}

/// `GET /v1/quota-usages`
async fn usages<C: Cluster>(call: Call<C>) -> Result<Json<Vec<&'static QuotaUsage>>, ApiError> {
    if !may_list(&call) {
        return Err(ApiError::permission_denied());
    }
    read::page(&call, Usages { caller: call.authorized.clone() }).await
}

/// A single usage may take long to count, so those of a page are all counted beforehand, apart from the runtime.
struct Usages {
    caller: Authorized,
}

impl List for Usages {
    type Record = QuotaUsage;
    type Entry<'a> = &'a QuotaUsage;
    const TABLES: &'static [Table] = &QuotaUsage::TABLES;

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, QuotaUsage>, ApiError> {
        let query = seek.query;
        // The one after the page gives the next token.
        let needed = if query.per_page > 0 && query.filter.is_empty() {
            query.per_page.saturating_add(1)
        } else {
            usize::MAX
        };

        let quotas = seek.ordered(state.quotas_in(seek.names(&query.prefix)));
        let visible = quotas.filter(|quota| is_name_visible(&self.caller, state, &quota.spec.name));
        let usages: Vec<_> = visible.take(needed).map(|quota| QuotaUsage::count(state, quota)).collect();
        Ok(Box::new(usages.into_iter()))
    }

    fn needs_scan(&self, _: Seek<'_>) -> bool {
        true
    }

    fn scope(_: &QuotaUsage) -> On<'_> {
        On::Cluster
    }

    fn entry<'a>(&self, _: &State, usage: &'a QuotaUsage) -> &'a QuotaUsage {
        usage
    }
}

impl Paged for Usages {
    fn key(_: Seek<'_>, usage: &QuotaUsage) -> PageKey {
        PageKey::Id(usage.name.clone())
    }
}

/// Returns the quota of the path, or refuses a caller that may not know whether it exists.
fn permitted<'a, C: Cluster>(call: &Call<C>, state: &'a State) -> Result<Option<&'a Arc<Quota>>, ApiError> {
    let quota = state.quota(call.param("name"));
    let is_allowed = match quota {
        Some(quota) => is_visible(call, state, quota),
        None => call.authorized.allows(Capability::QuotaRead, On::Cluster),
    };
    if is_allowed { Ok(quota) } else { Err(ApiError::permission_denied()) }
}

/// `GET /v1/quota/:name`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<Doc<'static, QuotaSpec>>, ApiError> {
    read::object(&call, &SPECS, |state| {
        let index = state.indexes.newest(&SPECS).max(1);
        let quota = found(&call, permitted(&call, state)?, index, "quota not found")?;
        at_index(index, &Doc::Borrowed(&quota.spec))
    })
    .await
}

/// `GET /v1/quota/usage/:name`
async fn usage<C: Cluster>(call: Call<C>) -> Result<Json<QuotaUsage>, ApiError> {
    // A caller that is refused neither waits nor takes a turn to scan.
    permitted(&call, &call.backend.snapshot())?;
    read::scanned(&call, &QuotaUsage::TABLES, |state, index| {
        let quota = found(&call, permitted(&call, state)?, index, "quota not found")?;
        Json::new(&QuotaUsage::count(state, quota))
    })
    .await
}

/// `PUT /v1/quota` and `PUT /v1/quota/:name`
async fn upsert<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let sent: Sent<QuotaSpec> = call.take().await?;
    let draft = sent.draft().map_err(|error| ApiError::bad_request(error.to_string()))?.unwrap_or_default();
    let spec = draft.resolve().normalised().map_err(|error| ApiError::bad_request(error.to_string()))?;
    let path = call.parts.uri.path().trim_end_matches('/');
    if path != "/v1/quota" && call.param("name") != spec.name {
        return Err(ApiError::bad_request("Quota name does not match request path"));
    }
    let quota = Quota::in_region(with_hashes(spec), call.backend.region());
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
