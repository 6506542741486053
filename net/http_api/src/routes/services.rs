//! `/v1/services`, `/v1/service/…`, their health, and the services of jobs and allocations.

use std::collections::{BTreeMap, BTreeSet};

use api::view::{NamespaceServicesView, ServiceStub};
use model::{AllocId, Name};
use state::{Command, Table};

use super::errors::not_applied;
use super::reading::{self, found, in_namespace};
use super::service_lists::{health, named, of_job};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::RegisteredService;
use crate::{ApiError, Call, Json, Meta, Reply, Route, read};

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
    let named = handler(named::<C>).paged().texts(&["choose"]);
    let health = handler(health::<C>).paged().texts(&["name", "job"]);
    vec![
        get("/v1/services", Scope::Namespace, Filter::Entries, handler(list::<C>)),
        get("/v1/service/:name", Scope::Namespace, Filter::Entries, named),
        get("/v1/health/services", Scope::Namespace, Filter::Entries, health),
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

/// `GET /v1/services`: the names in each namespace, with the tags of all that offer them.
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<NamespaceServicesView>>, ApiError> {
    // Neither filter nor page applies to this list.
    read::scanned(&call, &[Table::Services], |state, _| {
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

        let visible = call.authorized.filter(namespaces, |(namespace, _)| On::Namespace(namespace));
        Json::list(&visible.map(|(namespace, names)| stub(namespace, names)))
    })
    .await
}

fn stub(namespace: &Name, names: BTreeMap<&Name, BTreeSet<&Name>>) -> NamespaceServicesView {
    let services = names.into_iter().map(|(name, tags)| ServiceStub {
        service_name: name.to_string(),
        tags: tags.into_iter().map(ToString::to_string).collect(),
    });
    NamespaceServicesView { namespace: namespace.to_string(), services: services.collect() }
}

/// `GET /v1/allocation/:id/services`
async fn of_alloc<C: Cluster>(call: Call<C>) -> Result<Json<Vec<RegisteredService<'static>>>, ApiError> {
    let id: AllocId = reading::id(call.param("id"), "alloc")?;
    read::derived(&call, &[Table::Services, Table::Allocs], |state| {
        let alloc = found(&call, state.alloc(id), state.indexes.of(Table::Allocs), "allocation not found")?;
        call.authorized.require(On::Namespace(&alloc.job.namespace))?;
        let services = state.services_of_alloc(id).iter();
        Json::new(&services.map(|service| RegisteredService::new(state, alloc, service)).collect())
    })
    .await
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
