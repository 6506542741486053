//! Services.

use model::{Alloc, AllocId, Name, NodeId, ServiceHealth, ServiceRegistration};
use schemars::JsonSchema;
use serde::Serialize;
use state::State;
use state::apply::ServiceChange;

use super::Id;

/// One registration of a service, with the place of its allocation.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct RegisteredService<'a> {
    address: &'a str,
    #[serde(rename = "AllocID")]
    alloc_id: Id,
    create_index: u64,
    datacenter: &'a str,
    #[serde(rename = "ID")]
    id: &'a str,
    #[serde(rename = "JobID")]
    job_id: &'a str,
    modify_index: u64,
    namespace: &'a str,
    #[serde(rename = "NodeID")]
    node_id: Id,
    port: u16,
    service_name: &'a str,
    tags: &'a [Name],
}

/// One registration of a service, with its checks.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CheckedService<'a> {
    #[serde(flatten)]
    service: RegisteredService<'a>,
    /// `passing`, `warning`, `pending` or `critical`.
    #[schemars(with = "String")]
    health: ServiceHealth,
    checks: Vec<ServiceCheckResult<'a>>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct ServiceCheckResult<'a> {
    name: &'a str,
    #[schemars(with = "String")]
    status: ServiceHealth,
}

/// The allocation that offers a service. An event may outlive its record.
#[derive(Clone, Copy)]
struct Origin<'a> {
    namespace: &'a str,
    job: &'a str,
    alloc: AllocId,
    node: NodeId,
}

impl<'a> RegisteredService<'a> {
    pub(crate) fn new(state: &'a State, alloc: &'a Alloc, service: &'a ServiceRegistration) -> Self {
        let origin =
            Origin { namespace: &alloc.job.namespace, job: &alloc.job.id, alloc: alloc.id, node: alloc.node };
        Self::at(state, origin, service)
    }

    fn at(state: &'a State, origin: Origin<'a>, service: &'a ServiceRegistration) -> Self {
        let instance = &service.instance;
        Self {
            address: &instance.address,
            alloc_id: Id(origin.alloc.0),
            create_index: service.create_index,
            datacenter: state.node(origin.node).map_or("", |node| &node.datacenter),
            id: &instance.id,
            job_id: origin.job,
            modify_index: service.modify_index,
            namespace: origin.namespace,
            node_id: Id(origin.node.0),
            port: instance.port,
            service_name: &instance.name,
            tags: &instance.tags,
        }
    }
}

impl<'a> CheckedService<'a> {
    pub(crate) fn new(state: &'a State, alloc: &'a Alloc, service: &'a ServiceRegistration) -> Self {
        let checks = service.instance.checks.iter();
        Self {
            service: RegisteredService::new(state, alloc, service),
            health: state.service_health(alloc, &service.instance),
            checks: checks
                .map(|check| ServiceCheckResult { name: &check.name, status: check.health })
                .collect(),
        }
    }
}

/// Returns the registration that an event is about.
pub(crate) fn service<'a>(state: &'a State, change: &'a ServiceChange) -> RegisteredService<'a> {
    let origin = Origin {
        namespace: &change.job.namespace,
        job: &change.job.id,
        alloc: change.alloc,
        node: change.node,
    };
    RegisteredService::at(state, origin, &change.service)
}
