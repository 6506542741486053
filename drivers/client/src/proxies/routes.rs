//! From the catalog to the routes of one proxy.

use std::collections::BTreeSet;

use mesh::config::{Backend, Endpoint, HttpRule, ProxyConfig, Purpose, Routes};
use model::catalog::{Catalog, CatalogEntry, NamespaceCatalog};
use model::{Name, ServiceKey};

use crate::services::host_and_port;

/// The part of the catalog that a proxy needs.
#[derive(Debug, Default)]
pub(super) struct Interests {
    /// The services that it accepts calls for.
    served: BTreeSet<ServiceKey>,
    /// The services that it calls through the mesh.
    called: BTreeSet<ServiceKey>,
    /// The services that it calls directly.
    linked: BTreeSet<ServiceKey>,
}

impl Interests {
    pub(super) fn of(config: &ProxyConfig) -> Self {
        let mut interests = Self { served: [config.service.clone()].into(), ..Self::default() };
        for listener in &config.listeners {
            match &listener.purpose {
                Purpose::Inbound(Backend::Local(_)) => {}
                Purpose::Inbound(Backend::Linked(services)) => {
                    interests.linked.extend(services.iter().map(|linked| linked.destination.service.clone()));
                }
                Purpose::Upstream(destination) => interests.called.extend([destination.service.clone()]),
                Purpose::Http(routes) => {
                    interests.called.extend(routes.iter().filter_map(|route| match &route.rule {
                        HttpRule::Ingress { destination, .. } => Some(destination.service.clone()),
                        HttpRule::Expose { .. } => None,
                    }))
                }
            }
        }
        interests.served.extend(interests.linked.iter().cloned());
        interests
    }

    pub(super) fn namespaces(&self) -> BTreeSet<Name> {
        self.served.iter().chain(&self.called).map(|service| Name::clone(&service.namespace)).collect()
    }

    /// Returns the routes; `None` while the catalog lacks a namespace.
    pub(super) fn routes(&self, catalog: &Catalog) -> Option<Routes> {
        let mut routes = Routes::default();
        for name in self.namespaces() {
            let namespace = catalog.namespaces.get(&name)?;
            let served: Vec<_> = self.served.iter().filter(|service| service.namespace == name).collect();
            let covering =
                namespace.intentions.iter().filter(|rule| served.iter().any(|service| rule.covers(service)));
            routes.intentions.extend(covering.cloned());
            routes.endpoints.extend(self.endpoints(&name, namespace));
        }
        Some(routes)
    }

    fn endpoints(&self, name: &Name, namespace: &NamespaceCatalog) -> Vec<Endpoint> {
        let endpoint = |entry: &CatalogEntry, service: &Name, address: &str, port| Endpoint {
            service: ServiceKey { namespace: Name::clone(name), name: Name::clone(service) },
            datacenter: Name::clone(&entry.datacenter),
            address: host_and_port(address, port).into(),
        };
        let has = |services: &BTreeSet<ServiceKey>, service: &Name| {
            services.contains(&ServiceKey { namespace: Name::clone(name), name: Name::clone(service) })
        };

        let mut endpoints = Vec::new();
        for entry in namespace.entries().filter(|entry| entry.health.gets_traffic()) {
            let instance = &entry.instance;
            if let Some(mesh) = &instance.mesh {
                let called = mesh.services.iter().filter(|service| has(&self.called, service));
                endpoints.extend(called.map(|service| endpoint(entry, service, &mesh.address, mesh.port)));
            } else if has(&self.linked, &instance.name) {
                endpoints.push(endpoint(entry, &instance.name, &instance.address, instance.port));
            }
        }
        endpoints
    }
}
