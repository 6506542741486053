//! `/v1/namespaces` and `/v1/namespace/:name`.

use std::sync::Arc;

use api::view::NamespaceApplied;
use control::request::unconfined_jobs;
use model::{AclPolicy, Name, Namespace, errors_occurred};
use state::apply::AclCommand;
use state::{Command, State, Table};

use super::errors::not_applied;
use super::other_regions::{self, IfUnknown};
use super::reading::found;
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::{HashedNamespace, Sent, hash};
use crate::{ApiError, Call, ErrorKind, Json, Meta, PageKey, Reply, Route, namespace_purge};

/// The most objects that a warning names.
const NAMED: usize = 20;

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
    let storing = |handler: Handler<C>| handler.takes::<Sent<Namespace>>().may_answer::<NamespaceApplied>();
    vec![
        get("/v1/namespaces", Scope::Open, Filter::Entries, handler(list::<C>).paged()),
        get("/v1/namespace/:name", Scope::Object, Filter::None, handler(one::<C>)),
        write(Method::Write, "/v1/namespace", storing(handler(upsert::<C>))),
        write(Method::Write, "/v1/namespaces", storing(handler(upsert::<C>))),
        write(Method::Write, "/v1/namespace/:name", storing(handler(upsert_named::<C>))),
        write(Method::Delete, "/v1/namespace/:name", handler(delete::<C>)),
    ]
}

/// `GET /v1/namespaces`
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<HashedNamespace>>, ApiError> {
    read::page(&call, Namespaces).await
}

struct Namespaces;

impl List for Namespaces {
    type Record = Arc<Namespace>;
    type Entry<'a> = HashedNamespace;
    const TABLES: &'static [Table] = &[Table::Namespaces];

    fn records<'a>(
        &'a self,
        state: &'a State,
        seek: Seek<'_>,
    ) -> Result<Records<'a, Arc<Namespace>>, ApiError> {
        Ok(seek.ordered(state.namespaces_in(seek.names(&seek.query.prefix)).cloned()))
    }

    fn scope(namespace: &Arc<Namespace>) -> On<'_> {
        On::Namespace(&namespace.name)
    }

    fn entry<'a>(&'a self, _: &'a State, namespace: &'a Arc<Namespace>) -> Self::Entry<'a> {
        HashedNamespace::from(&**namespace)
    }
}

impl Paged for Namespaces {
    fn key(_: Seek<'_>, namespace: &Arc<Namespace>) -> PageKey {
        PageKey::Id(namespace.name.clone())
    }
}

/// `GET /v1/namespace/:name`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<HashedNamespace>, ApiError> {
    call.authorized.require(On::Namespace(call.param("name")))?;
    read::object(&call, &[Table::Namespaces], |state| {
        let table = state.indexes.of(Table::Namespaces);
        let namespace = found(&call, state.namespace(call.param("name")), table, "Namespace not found")?;
        at_index(namespace.modify_index.max(1), &HashedNamespace::from(&**namespace))
    })
    .await
}

/// `PUT /v1/namespace`
async fn upsert<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let namespace = take_namespace(&mut call).await?;
    store(&call, namespace).await
}

/// `PUT /v1/namespace/:name`
async fn upsert_named<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let namespace = take_namespace(&mut call).await?;
    if namespace.name != call.param("name") {
        return Err(ApiError::bad_request("Namespace name does not match request path"));
    }
    store(&call, namespace).await
}

/// Answers without a body, as Nomad does, unless there is something to warn of.
async fn store<C: Cluster>(call: &Call<C>, namespace: Namespace) -> Result<Reply, ApiError> {
    let _lock = call.backend.volume_locks().lock_namespace(&namespace.name).await;
    namespace_purge::before_write(&*call.backend, &namespace.name).await?;
    let mut warnings = inherited(&call.backend.snapshot(), &namespace.name);
    let meta = commit(call, Command::UpsertNamespace(Box::new(namespace))).await?;

    let state = call.backend.snapshot();
    let jobs = call.account.urgent_scan(|| Ok(unconfined_jobs(&state))).await?;
    if !jobs.is_empty() {
        let names: Vec<_> = jobs.iter().take(NAMED).map(|job| job.key().to_string()).collect();
        warnings.push(format!(
            "{} job(s) were registered before isolation held, and leave a way open into isolated namespaces \
             until they are updated or stopped. Unchanged, they cannot be scaled up or started again: {}",
            jobs.len(),
            names.join(", ")
        ));
    }
    if warnings.is_empty() {
        return Ok(Reply::empty().with_meta(meta));
    }
    Ok(Json::new(&NamespaceApplied { warnings: warnings.join("\n") })?.with_meta(meta).into())
}

/// Returns warnings about what a new namespace finds under its name. It stays, since it may be meant for it.
fn inherited(state: &State, name: &str) -> Vec<String> {
    if state.namespace(name).is_some() {
        return Vec::new();
    }

    let name = Name::from(name);
    let variables: Vec<&str> =
        state.variables_below(&name, "").take(NAMED).map(|variable| &*variable.key.path).collect();
    let policies: Vec<&str> =
        attached_policies(state, &name).into_iter().take(NAMED).map(|policy| policy.name.as_str()).collect();
    [("variables", variables), ("policies attached to its jobs", policies)]
        .into_iter()
        .filter(|(_, names)| !names.is_empty())
        .map(|(what, names)| format!("The new namespace already has {what}, including: {}", names.join(", ")))
        .collect()
}

async fn take_namespace<C: Cluster>(call: &mut Call<C>) -> Result<Namespace, ApiError> {
    let body: Sent<Namespace> = call.take().await?;
    let draft = body.draft().map_err(|error| ApiError::bad_request(error.to_string()))?;
    let draft = draft.unwrap_or_default();
    let isolates = draft.isolate_network;
    let mut namespace = draft.into_namespace();
    // Nomad's tools do not know these fields, and write a namespace back without them.
    let stored = call.backend.snapshot().namespace(&namespace.name).cloned();
    namespace.isolate_network =
        isolates.unwrap_or(stored.as_ref().is_some_and(|stored| stored.isolate_network));
    let highest = call.backend.job_limits().max_priority;
    let is_new = namespace.max_priority != stored.as_ref().and_then(|stored| stored.max_priority);
    if is_new && namespace.max_priority.is_some_and(|max| max > highest) {
        return Err(ApiError::bad_request(format!(
            "max_priority must be at most {highest}, the highest priority of a job"
        )));
    }
    namespace
        .merge_job_limits(stored.as_deref())
        .map_err(|error| ApiError::bad_request(error.to_string()))?;
    namespace.check_cluster_rules().map_err(|error| ApiError::bad_request(error.to_string()))?;
    let fits = |c: char| c.is_ascii_alphanumeric() || c == '-';
    if namespace.name.is_empty() || namespace.name.len() > 128 || !namespace.name.chars().all(fits) {
        return Err(ApiError::internal(format!(
            "invalid name {:?}. Must match regex ^[a-zA-Z0-9-]{{1,128}}$",
            namespace.name
        ))
        .with_kind(ErrorKind::Invalid));
    }
    if namespace.description.len() > 256 {
        return Err(ApiError::internal("description longer than 256").with_kind(ErrorKind::Invalid));
    }
    Ok(namespace)
}

/// `DELETE /v1/namespace/:name`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (state, name) = (call.backend.snapshot(), call.param("name"));
    if state.namespace(name).is_none() {
        return Err(ApiError::internal("namespace not found").with_kind(ErrorKind::NotFound));
    }
    let mut uses = call.account.urgent_scan(|| Ok(uses(&state, name, call.backend.region()))).await?;
    uses.extend(uses_elsewhere(&call, name).await?);
    if !uses.is_empty() {
        return Err(ApiError::internal(errors_occurred(&uses)).with_kind(ErrorKind::Conflict));
    }

    let _lock = call.backend.volume_locks().lock_namespace(name).await;
    // First, since the log may still refuse, and jobs would then have lost their rights.
    let meta = commit(&call, Command::DeleteNamespace(Name::from(name))).await?;
    detach_policies(&call, name).await.map_err(|error| {
        ApiError::internal(format!(
            "namespace {name:?} is deleted, but policies may still be attached to its jobs: {error}"
        ))
    })?;
    namespace_purge::after_delete(&*call.backend, name).await;
    Ok(Reply::empty().with_meta(meta))
}

/// Detaches policies from the jobs of a namespace. The policies stay, since tokens and roles may have them too.
async fn detach_policies<C: Cluster>(call: &Call<C>, namespace: &str) -> Result<(), ApiError> {
    let count = attached_policies(&call.backend.snapshot(), namespace).len();
    for _ in 0..count {
        // Read again each time, so that a policy that was changed or deleted meanwhile does not come back.
        let state = call.backend.snapshot();
        if state.namespace(namespace).is_some() {
            break;
        }
        let Some(mut policy) = attached_policies(&state, namespace).pop().cloned() else { break };
        policy.job_acl = None;
        policy.hash = hash(policy.to_json());
        commit(call, Command::Acl(AclCommand::UpsertPolicies(vec![policy]))).await?;
    }
    Ok(())
}

fn attached_policies<'a>(state: &'a State, namespace: &str) -> Vec<&'a AclPolicy> {
    let policies = state.acl_policies().map(|stored| &stored.policy);
    policies.filter(|policy| policy.job_acl.as_ref().is_some_and(|job| job.namespace == namespace)).collect()
}

/// Asks the other regions, which would keep the namespace for their jobs with no way to delete it.
async fn uses_elsewhere<C: Cluster>(call: &Call<C>, name: &str) -> Result<Vec<String>, ApiError> {
    let lists = [
        ("jobs?filter=Status%20!%3D%20%22dead%22&", "has non-terminal jobs"),
        (namespace_purge::IDLE_JOBS, "has jobs without instances that were not stopped"),
        ("vars?", "has variables associated with it"),
        ("volumes?type=host&", "has volumes associated with it"),
    ];
    let lists = lists.map(|(list, what)| (format!("/v1/{list}namespace={name}&"), what));
    other_regions::uses(call, &format!("namespace {name:?}"), &lists, IfUnknown::Fail).await
}

/// Returns the reasons that a namespace cannot be deleted.
fn uses(state: &State, name: &str, region: &str) -> Vec<String> {
    let jobs = state.jobs().any(|job| job.namespace == name && job.status != "dead");
    let allocs = state.allocs().any(|alloc| alloc.job.namespace == name && !alloc.is_terminal());
    let variables = state.variables_below(&Name::from(name), "").next().is_some();
    let volumes = state.volumes().any(|volume| volume.namespace == name);
    let found = [
        (jobs, "has non-terminal jobs"),
        (namespace_purge::has_idle_jobs(state, name), "has jobs without instances that were not stopped"),
        (allocs, "has non-terminal allocations"),
        (variables, "has variables associated with it"),
        (volumes, "has volumes associated with it"),
    ];
    let text = |what| format!("namespace {name:?} {what} in regions: [{region}]");
    found.into_iter().filter(|(uses, _)| *uses).map(|(_, what)| text(what)).collect()
}

async fn commit<C: Cluster>(call: &Call<C>, command: Command) -> Result<Meta, ApiError> {
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    Ok(Meta::write(applied.index))
}
