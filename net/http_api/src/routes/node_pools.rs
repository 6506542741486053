//! `/v1/node/pools` and `/v1/node/pool/:name`.

use std::sync::Arc;

use model::{Name, NodePool, errors_occurred};
use state::{Command, State, Table};

use super::errors::not_applied;
use super::job_list::Jobs;
use super::node_list::Nodes;
use super::other_regions::{self, IfUnknown};
use super::reading::{found, read_durations};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::{HashedNodePool, JobListEntry, NodeListEntry, Sent};
use crate::{ApiError, Authorized, Call, ErrorKind, Json, Meta, PageKey, Reply, Route};

/// The capability that every route below a pool needs in addition to its own.
const READ: Capability = Capability::NodePool("read");

/// The endpoints of node pools.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    const WRITE: &[Capability] = &[Capability::NodePool("write")];
    const LIST_JOBS: &[Capability] = &[Capability::Namespace("list-jobs")];
    let get = |path, capability, scope, filter, handler: Handler<C>| Route {
        method: Method::Get,
        path,
        capability,
        scope,
        filter,
        reach: Reach::Region,
        handler,
    };
    let write = |method, path, capability, handler: Handler<C>| Route {
        method,
        path,
        capability,
        scope: Scope::Object,
        filter: Filter::None,
        reach: Reach::AuthoritativeRegion,
        handler,
    };
    vec![
        get(
            "/v1/node/pools",
            &[Capability::AnyToken],
            Scope::Open,
            Filter::Entries,
            handler(list::<C>).paged(),
        ),
        get("/v1/node/pool/:name", &[READ], Scope::Object, Filter::None, handler(one::<C>)),
        get(
            "/v1/node/pool/:name/nodes",
            &[Capability::NodeRead],
            Scope::Cluster,
            Filter::Entries,
            handler(pool_nodes::<C>).paged().flags(&["resources", "os"]),
        ),
        get(
            "/v1/node/pool/:name/jobs",
            LIST_JOBS,
            Scope::Namespace,
            Filter::Entries,
            handler(pool_jobs::<C>).paged().flags(&["meta"]),
        ),
        write(Method::Write, "/v1/node/pools", WRITE, handler(upsert::<C>).takes::<Sent<NodePool>>()),
        write(
            Method::Write,
            "/v1/node/pool/:name",
            WRITE,
            handler(upsert_named::<C>).takes::<Sent<NodePool>>(),
        ),
        write(Method::Delete, "/v1/node/pool/:name", &[Capability::NodePool("delete")], handler(delete::<C>)),
    ]
}

/// `GET /v1/node/pools`
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<HashedNodePool>>, ApiError> {
    read::page(&call, NodePools { caller: call.authorized.clone() }).await
}

struct NodePools {
    caller: Authorized,
}

impl List for NodePools {
    type Record = Arc<NodePool>;
    type Entry<'a> = HashedNodePool;
    const TABLES: &'static [Table] = &[Table::NodePools];

    fn records<'a>(
        &'a self,
        state: &'a State,
        seek: Seek<'_>,
    ) -> Result<Records<'a, Arc<NodePool>>, ApiError> {
        Ok(seek.ordered(state.node_pools_in(seek.names(&seek.query.prefix)).cloned()))
    }

    fn includes(&self, _: &State, _: Seek<'_>, pool: &Arc<NodePool>) -> bool {
        self.caller.allows(READ, On::NodePool(&pool.name))
    }

    fn scope(_: &Arc<NodePool>) -> On<'_> {
        On::Cluster
    }

    fn entry<'a>(&'a self, _: &'a State, pool: &'a Arc<NodePool>) -> Self::Entry<'a> {
        HashedNodePool::from(&**pool)
    }
}

impl Paged for NodePools {
    fn key(_: Seek<'_>, pool: &Arc<NodePool>) -> PageKey {
        PageKey::Id(pool.name.clone())
    }
}

/// `GET /v1/node/pool/:name`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<HashedNodePool>, ApiError> {
    call.authorized.require(On::NodePool(call.param("name")))?;
    read::object(&call, &[Table::NodePools], |state| {
        let table = state.indexes.of(Table::NodePools);
        let pool = found(&call, state.node_pool(call.param("name")), table, "node pool not found")?;
        at_index(pool.modify_index.max(1), &HashedNodePool::from(&**pool))
    })
    .await
}

/// The pool that the path names; lists below it know no prefix.
fn pool_name<C: Cluster>(call: &Call<C>) -> Result<String, ApiError> {
    if !call.query.prefix.is_empty() {
        return Err(ApiError::bad_request("prefix argument not allowed"));
    }
    let name = call.param("name");
    if !call.authorized.allows(READ, On::NodePool(name)) {
        return Err(ApiError::permission_denied());
    }
    let state = call.backend.snapshot();
    state.node_pool(name).ok_or_else(|| ApiError::not_found("node pool not found"))?;
    Ok(name.to_owned())
}

/// `GET /v1/node/pool/:name/nodes`
async fn pool_nodes<C: Cluster>(call: Call<C>) -> Result<Json<Vec<NodeListEntry<'static>>>, ApiError> {
    let name = pool_name(&call)?;
    read::page(&call, Nodes::new(&call.query, (name != "all").then_some(name))?).await
}

/// `GET /v1/node/pool/:name/jobs`
async fn pool_jobs<C: Cluster>(call: Call<C>) -> Result<Json<Vec<JobListEntry<'static>>>, ApiError> {
    let name = pool_name(&call)?;
    read::page(&call, Jobs::new(&call.query, Some(name))?).await
}

/// `PUT /v1/node/pools`
async fn upsert<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let pool = take_pool(&mut call).await?;
    call.authorized.require(On::NodePool(&pool.name))?;
    check(&pool)?;
    commit(&call, Command::UpsertNodePool(Box::new(pool))).await
}

/// Reads the pool that a request brings. The Go client writes its duration as text.
async fn take_pool<C: Cluster>(call: &mut Call<C>) -> Result<NodePool, ApiError> {
    let mut body: Sent<NodePool> = call.take().await?;
    read_durations(&mut body.json, &["NodeIdentityTTL"])?;
    let draft = body.draft().map_err(|error| ApiError::bad_request(error.to_string()))?;
    let (pool, state) = (draft.unwrap_or_default().resolve(), call.backend.snapshot());
    let known = state.node_pool(&pool.name).map(AsRef::as_ref);
    pool.stored(known, &state.config).map_err(|error| ApiError::bad_request(error.to_string()))
}

/// Refuses to change the pools that are always there.
fn own(name: &str, verb: &str) -> Result<(), String> {
    let built_in = ["all", "default"].contains(&name);
    if built_in { Err(format!("{verb} node pool {name:?} is not allowed")) } else { Ok(()) }
}

/// `PUT /v1/node/pool/:name`
async fn upsert_named<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    call.authorized.require(On::NodePool(call.param("name")))?;
    let pool = take_pool(&mut call).await?;
    if pool.name != call.param("name") {
        return Err(ApiError::bad_request("Node pool name does not match request path"));
    }
    check(&pool)?;
    commit(&call, Command::UpsertNodePool(Box::new(pool))).await
}

/// `DELETE /v1/node/pool/:name`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let name = Name::from(call.param("name"));
    call.authorized.require(On::NodePool(&name))?;
    own(&name, "deleting").map_err(|text| ApiError::internal(text).with_kind(ErrorKind::Invalid))?;
    let exists = call.backend.snapshot().node_pool(&name).is_some();
    if exists {
        check_unused_elsewhere(&call, &name).await?;
    }
    commit(&call, Command::DeleteNodePool(name)).await
}

async fn check_unused_elsewhere<C: Cluster>(call: &Call<C>, name: &str) -> Result<(), ApiError> {
    let lists = [
        ("nodes?", "has nodes"),
        ("jobs?namespace=*&filter=Status%20!%3D%20%22dead%22&", "has non-terminal jobs"),
    ];
    let lists = lists.map(|(list, what)| (format!("/v1/node/pool/{name}/{list}"), what));
    // The right to delete a pool suffices, without that to list its nodes and jobs. A region that cannot be asked
    // keeps its copy until that is unused.
    let uses = other_regions::uses(call, &format!("node pool {name:?}"), &lists, IfUnknown::Skip).await?;
    if uses.is_empty() {
        return Ok(());
    }
    Err(ApiError::internal(errors_occurred(&uses)).with_kind(ErrorKind::Conflict))
}

fn check(pool: &NodePool) -> Result<(), ApiError> {
    own(&pool.name, "modifying").map_err(ApiError::bad_request)?;
    let fits = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_');
    let name = &pool.name;
    let mut problems = Vec::new();
    if name.is_empty() || name.len() > 128 || !name.chars().all(fits) {
        problems.push(format!("invalid name {name:?}, must match regex ^[a-zA-Z0-9-_]{{1,128}}$"));
    }
    if pool.description.len() > 256 {
        problems.push("description longer than 256".to_owned());
    }
    if problems.is_empty() {
        return Ok(());
    }
    Err(ApiError::bad_request(format!("invalid node pool {name:?}: {}", errors_occurred(&problems))))
}

async fn commit<C: Cluster>(call: &Call<C>, command: Command) -> Result<Reply, ApiError> {
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    Ok(Reply::empty().with_meta(Meta::write(applied.index)))
}
