//! From the catalog to the routes of one proxy.

use std::collections::{BTreeMap, BTreeSet};

use mesh::config::{Backend, Endpoint, HttpRule, ProxyConfig, Purpose, Routes};
use model::catalog::{Catalog, CatalogEntry, NamespaceCatalog};
use model::{AllocId, Name, ServiceKey};

use crate::services::host_and_port;
use crate::task::{AllocContext, inner_port, published_ports};

/// The part of the catalog that a proxy needs.
#[derive(Debug, Default)]
pub(super) struct Interests {
    /// The services that it accepts calls for.
    served: BTreeSet<ServiceKey>,
    /// The services that it calls through the mesh.
    called: BTreeSet<ServiceKey>,
    /// The services that it calls directly.
    linked: BTreeSet<ServiceKey>,
    /// Its allocation, if that has a network of its own, with the inner port for each published one.
    own_network: Option<(AllocId, BTreeMap<u16, u16>)>,
}

impl Interests {
    pub(super) fn of(config: &ProxyConfig, context: &AllocContext) -> Self {
        let mut interests = Self { served: [config.service.clone()].into(), ..Self::default() };
        let network = context.task_group().and_then(|group| group.networks.first());
        if network.is_some_and(|network| !matches!(&*network.mode, "" | "host")) {
            let ports = published_ports(context).iter().map(|port| (port.value, inner_port(port))).collect();
            interests.own_network = Some((context.id, ports));
        }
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
        let mut endpoints = Vec::new();
        for entry in namespace.entries().filter(|entry| entry.health.gets_traffic()) {
            let mut add = |wanted: &BTreeSet<ServiceKey>, service: &Name, host: &str, port| {
                let offered = ServiceKey { namespace: Name::clone(name), name: Name::clone(service) };
                endpoints.extend(wanted.iter().filter(|service| service.is_same(&offered)).map(|service| {
                    Endpoint {
                        service: service.clone(),
                        datacenter: Name::clone(&entry.datacenter),
                        address: host_and_port(host, port).into(),
                    }
                }));
            };

            let instance = &entry.instance;
            if let Some(mesh) = &instance.mesh {
                let local = self.local_port(namespace, entry, mesh.port);
                let (host, port) = local.map_or((&*mesh.address, mesh.port), |port| ("127.0.0.1", port));
                mesh.services.iter().for_each(|service| add(&self.called, service, host, port));
            } else {
                add(&self.linked, &instance.name, &instance.address, instance.port);
            }
        }
        endpoints
    }

    /// Returns the port of a proxy in the same network. By the host's address it is reached only in hairpin mode.
    fn local_port(&self, namespace: &NamespaceCatalog, entry: &CatalogEntry, published: u16) -> Option<u16> {
        let (alloc, ports) = self.own_network.as_ref()?;
        ports.get(&published).copied().filter(|_| namespace.entries_of(*alloc).contains(entry))
    }
}
