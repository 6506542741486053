//! `/v1/services`, `/v1/service/…`, their health, and the services of jobs and allocations.
//!
//! Limits: `choose` takes at most as many as there are.

use std::collections::{BTreeMap, BTreeSet};

use model::{Alloc, AllocId, JobKey, Name, ServiceRegistration};
use serde_json::{Value, json};
use state::apply::ServiceChange;
use state::{Command, Snapshot, Table};

use super::derived::derived;
use super::errors::not_applied;
use super::reading::{self, Entry, Listing, found, in_namespace, job_key};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, Meta, Order, PageKey, Read, Reply, Route, views};

const READ: &[Capability] = &[Capability::Services];
const DELETE: &[Capability] =
    &[Capability::Namespace("submit-job"), Capability::Namespace("delete-service-registration")];

/// The endpoints of services.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let get = |path, scope, filter, handler: Handler<C>| Route {
        method: Method::Get,
        path,
        capability: READ,
        scope,
        filter,
        reach: Reach::Region,
        handler,
    };
    vec![
        get("/v1/services", Scope::Namespace, Filter::Entries, handler(list::<C>)),
        get("/v1/service/:name", Scope::Namespace, Filter::Entries, handler(named::<C>)),
        get("/v1/health/services", Scope::Namespace, Filter::Entries, handler(health::<C>)),
        get("/v1/job/*id/services", Scope::Namespace, Filter::None, handler(of_job::<C>)),
        get("/v1/allocation/:id/services", Scope::Object, Filter::None, handler(of_alloc::<C>)),
        Route {
            method: Method::Delete,
            path: "/v1/service/:name/:id",
            capability: DELETE,
            scope: Scope::Namespace,
            filter: Filter::None,
            reach: Reach::Leader,
            handler: handler(delete::<C>),
        },
    ]
}

/// One registration.
fn view(state: &Snapshot, alloc: &Alloc, service: &ServiceRegistration) -> Value {
    let (job, service) = (alloc.job_key(), service.clone());
    views::service(state, &ServiceChange { job, alloc: alloc.id, node: alloc.node, service, gone: false })
}

/// `GET /v1/services`: the names in each namespace, with the tags of all that offer them.
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    // Neither filter nor page applies to this list.
    let found = crate::blocking(&*call.backend, &call.query, &[Table::Services], |state| {
        let mut namespaces: BTreeMap<&Name, BTreeMap<&Name, BTreeSet<&Name>>> = BTreeMap::new();
        for (namespace, name, alloc) in
            state.service_names().filter(|(namespace, ..)| in_namespace(&call, namespace))
        {
            let tags = namespaces.entry(namespace).or_default().entry(name).or_default();
            let services = state.services_of_alloc(alloc).iter().map(|service| &service.instance);
            tags.extend(
                services.filter(|instance| instance.name == *name).flat_map(|instance| &instance.tags),
            );
        }
        let value =
            namespaces.into_iter().map(|(namespace, names)| (namespace.to_string(), stub(namespace, names)));
        Ok(Read { index: state.indexes.of(Table::Services).max(1), value: value.collect::<Vec<_>>() })
    })
    .await?;
    let seen = call.authorized.filter(found.value, |(namespace, _)| On::Namespace(namespace));
    Ok(Reply::list(&seen.map(|(_, stub)| stub))?.with_meta(call.read_meta(found.index)))
}

fn stub(namespace: &Name, names: BTreeMap<&Name, BTreeSet<&Name>>) -> Value {
    let service = |(name, tags): (&Name, BTreeSet<&Name>)| {
        let tags: Vec<&str> = tags.into_iter().map(|tag| &**tag).collect();
        json!({ "ServiceName": &**name, "Tags": tags })
    };
    json!({ "Namespace": &**namespace, "Services": names.into_iter().map(service).collect::<Vec<_>>() })
}

/// `GET /v1/service/:name`
async fn named<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let choice = Choice::parse(call.query.raw.text("choose"))?;
    let listing = Listing { call: &call, tables: &[Table::Services], order: Order::of(&call.query) };
    listing
        .answer(|state| {
            let mut services: Vec<_> = namespaces(&call, state)
                .iter()
                .flat_map(|namespace| state.services_named(namespace, call.param("name")))
                .filter_map(|(alloc, service)| Some((state.alloc(alloc)?, service)))
                .collect();
            services.sort_by(|(a, one), (b, other)| {
                (&a.job.namespace, &one.instance.id).cmp(&(&b.job.namespace, &other.instance.id))
            });
            if let Some(choice) = &choice {
                choice.keep(&mut services, |(_, service)| &service.instance.id);
            }
            let entries = services
                .into_iter()
                .map(|(alloc, service)| entry(&call, alloc, service, view(state, alloc, service)));
            Ok(entries.collect())
        })
        .await
}

/// `GET /v1/health/services`: registrations with their checks; `name` and `job` choose among them.
async fn health<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (name, job) = (call.query.raw.text("name"), call.query.raw.text("job"));
    let tables = &[Table::Services, Table::Checks, Table::Nodes];
    let listing = Listing { call: &call, tables, order: Order::of(&call.query) };
    listing
        .answer(|state| {
            let mut entries = Vec::new();
            for namespace in namespaces(&call, state) {
                let allocs = state.service_allocs(&namespace).into_iter().filter_map(|id| state.alloc(id));
                let mut services: Vec<_> = allocs
                    .filter(|alloc| job.is_empty() || alloc.job.id == job)
                    .flat_map(|alloc| {
                        state.services_of_alloc(alloc.id).iter().map(move |service| (alloc, service))
                    })
                    .filter(|(_, service)| name.is_empty() || *service.instance.name == *name)
                    .collect();
                services.sort_by_key(|(_, service)| &service.instance.id);
                entries.extend(services.into_iter().map(|(alloc, service)| {
                    entry(&call, alloc, service, health_view(state, alloc, service))
                }));
            }
            Ok(entries)
        })
        .await
}

fn health_view(state: &Snapshot, alloc: &Alloc, service: &ServiceRegistration) -> Value {
    let checks =
        service.instance.checks.iter().map(|check| json!({ "Name": check.name, "Status": check.health }));
    let mut view = view(state, alloc, service);
    view["Health"] = json!(state.service_health(alloc, &service.instance));
    view["Checks"] = checks.collect();
    view
}

fn entry<C: Cluster>(call: &Call<C>, alloc: &Alloc, service: &ServiceRegistration, view: Value) -> Entry {
    let document = if call.query.filter.is_empty() { Value::Null } else { view.clone() };
    let namespace = alloc.job.namespace.clone();
    let key = PageKey::Namespaced { namespace: namespace.clone(), id: service.instance.id.to_string() };
    Entry { namespace: Some(namespace), key, document, stub: view }
}

/// The namespaces that a query asks for.
fn namespaces<C: Cluster>(call: &Call<C>, state: &Snapshot) -> BTreeSet<String> {
    if !call.query.all_namespaces() {
        return BTreeSet::from([call.query.namespace.clone()]);
    }
    state.service_names().map(|(namespace, ..)| namespace.to_string()).collect()
}

/// `choose=<n>|<key>`: the same few for the same key, as long as they are there.
struct Choice {
    count: usize,
    key: String,
}

impl Choice {
    fn parse(text: &str) -> Result<Option<Self>, ApiError> {
        if text.is_empty() {
            return Ok(None);
        }
        let bad = || ApiError::bad_request("failed to parse choose: expected <number>|<key>");
        let (count, key) = text.split_once('|').ok_or_else(bad)?;
        let count = count.parse().ok().filter(|count| *count > 0).ok_or_else(bad)?;
        Ok(Some(Self { count, key: key.to_owned() }))
    }

    /// Keeps those whose hash with the key is largest, in their order (rendezvous hashing).
    fn keep<T>(&self, entries: &mut Vec<T>, id: impl Fn(&T) -> &Name) {
        let weight = |entry: &T| {
            let bytes = self.key.bytes().chain([0]).chain(id(entry).bytes());
            bytes.fold(0_u64, |hash, byte| model::splitmix(hash ^ u64::from(byte)))
        };
        let mut weights: Vec<(u64, usize)> =
            entries.iter().enumerate().map(|(position, entry)| (weight(entry), position)).collect();
        weights.sort_unstable_by(|a, b| b.cmp(a));
        let mut kept = vec![false; entries.len()];
        for (_, position) in weights.into_iter().take(self.count) {
            kept[position] = true;
        }
        let mut position = 0;
        entries.retain(|_| {
            position += 1;
            kept[position - 1]
        });
    }
}

/// `GET /v1/job/*id/services`
async fn of_job<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key: JobKey = job_key(&call);
    derived(&call, &[Table::Services, Table::Jobs], |state| {
        found(&call, state.job(&key), state.indexes.of(Table::Jobs), "job not found")?;
        let allocs = state.allocs_of_job(&key);
        Ok(allocs.flat_map(|alloc| views(state, alloc)).collect())
    })
    .await
}

/// `GET /v1/allocation/:id/services`
async fn of_alloc<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let id: AllocId = reading::id(call.param("id"), "alloc")?;
    derived(&call, &[Table::Services, Table::Allocs], |state| {
        let alloc = found(&call, state.alloc(id), state.indexes.of(Table::Allocs), "allocation not found")?;
        call.authorized.require(On::Namespace(&alloc.job.namespace))?;
        Ok(Value::Array(views(state, alloc)))
    })
    .await
}

fn views(state: &Snapshot, alloc: &Alloc) -> Vec<Value> {
    state.services_of_alloc(alloc.id).iter().map(|service| view(state, alloc, service)).collect()
}

/// `DELETE /v1/service/:name/:id`: the name does not matter.
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (namespace, id) = (Name::from(call.query.namespace.as_str()), Name::from(call.param("id")));
    let applied = call.propose(Command::RemoveService { namespace, id }).await?;
    applied.reply.as_ref().map_err(|error| match error {
        state::ApplyError::ServiceNotFound(_) => ApiError::not_found("service registration not found"),
        other => not_applied(other),
    })?;
    Ok(Reply::empty().with_meta(Meta::write(applied.index)))
}
