//! Services that allocations offer, by allocation, and their index by name.
//!
//! Limits: those of a job or of a node are found through their allocations.

use std::collections::BTreeSet;
use std::sync::Arc;

use imbl::{OrdMap, OrdSet, ordmap, ordset};
use model::{
    Alloc, AllocId, Name, Node, NodeId, NodeStatus, ServiceHealth, ServiceInstance, ServiceRegistration,
};

use crate::{State, Table};

/// Key of the index by name: namespace, name, allocation.
pub(crate) type NameKey = (Name, Name, AllocId);

/// The registry at one moment, to find later what has changed. It shares its memory with the state.
#[derive(Debug, Clone)]
pub struct RegistryMark {
    services: OrdMap<AllocId, Arc<Vec<ServiceRegistration>>>,
    by_name: OrdSet<NameKey>,
    nodes: OrdMap<NodeId, Arc<Node>>,
}

impl State {
    /// The services of an allocation, by id.
    #[must_use]
    pub fn services_of_alloc(&self, id: AllocId) -> &[ServiceRegistration] {
        self.services.get(&id).map_or(&[], |services| services.as_slice())
    }

    /// The names of services with the allocations that offer them, by namespace, name and allocation.
    pub fn service_names(&self) -> impl Iterator<Item = (&Name, &Name, AllocId)> {
        self.services_by_name.iter().map(|(namespace, name, alloc)| (namespace, name, *alloc))
    }

    /// The services of one name in a namespace, by allocation and id.
    pub fn services_named<'a>(
        &'a self,
        namespace: &str,
        name: &str,
    ) -> impl Iterator<Item = (AllocId, &'a ServiceRegistration)> {
        let (namespace, name) = (Name::from(namespace), Name::from(name));
        let first = (Name::clone(&namespace), Name::clone(&name), AllocId(0));
        let last = (namespace, Name::clone(&name), AllocId(u128::MAX));
        self.services_by_name.range(first..=last).flat_map(move |(_, _, alloc)| {
            let name = Name::clone(&name);
            let services = self.services_of_alloc(*alloc).iter();
            services.filter(move |service| service.instance.name == name).map(|service| (*alloc, service))
        })
    }

    /// Returns the allocations of a namespace that offer services.
    #[must_use]
    pub fn service_allocs(&self, namespace: &str) -> BTreeSet<AllocId> {
        let first = (Name::from(namespace), Name::default(), AllocId(0));
        let own = self.services_by_name.range(first..).take_while(|(own, ..)| **own == *namespace);
        own.map(|(.., alloc)| *alloc).collect()
    }

    /// Returns the health of an instance. What a disconnected client last reported does not count.
    #[must_use]
    pub fn service_health(&self, alloc: &Alloc, instance: &ServiceInstance) -> ServiceHealth {
        let is_cut_off = self.node(alloc.node).is_some_and(|node| node.status == NodeStatus::Disconnected);
        if is_cut_off { ServiceHealth::Critical } else { instance.health() }
    }

    /// Whether a namespace drops bridge traffic from others.
    #[must_use]
    pub fn is_isolated(&self, namespace: &str) -> bool {
        self.namespace(namespace).is_some_and(|namespace| namespace.isolate_network)
    }

    /// Marks the registry as it is now.
    #[must_use]
    pub fn mark_registry(&self) -> RegistryMark {
        let (services, by_name) = (self.services.clone(), self.services_by_name.clone());
        RegistryMark { services, by_name, nodes: self.nodes.clone() }
    }

    /// Returns the allocations whose services or their health may have changed since a mark, each after its namespace.
    /// The cost depends on the changes, not on the size of the registry.
    #[must_use]
    pub fn services_changed_since(&self, mark: &RegistryMark) -> BTreeSet<(Name, AllocId)> {
        let mut changed = BTreeSet::new();
        for item in mark.by_name.diff(&self.services_by_name) {
            let (ordset::DiffItem::Add((namespace, _, alloc))
            | ordset::DiffItem::Remove((namespace, _, alloc))) = item;
            changed.insert((Name::clone(namespace), *alloc));
        }

        let mut updated: Vec<&Arc<Alloc>> = Vec::new();
        for item in mark.services.diff(&self.services) {
            if let ordmap::DiffItem::Update { new: (alloc, _), .. } = item {
                updated.extend(self.alloc(*alloc));
            }
        }
        for item in mark.nodes.diff(&self.nodes) {
            if let ordmap::DiffItem::Update { old: (_, old), new: (id, new) } = item
                && old.status != new.status
            {
                updated
                    .extend(self.allocs_on_node(*id).filter(|alloc| self.services.contains_key(&alloc.id)));
            }
        }
        changed.extend(updated.into_iter().map(|alloc| (Name::from(alloc.job.namespace.as_str()), alloc.id)));
        changed
    }

    /// Replaces the services of an allocation by the same ones with other results of their checks.
    pub(crate) fn put_check_results(&mut self, alloc: AllocId, services: Vec<ServiceRegistration>) {
        self.services.insert(alloc, Arc::new(services));
        self.indexes.set(Table::Checks, self.index);
    }

    /// Replaces the services of an allocation, with their index; none removes it.
    pub(crate) fn put_services(
        &mut self,
        namespace: &Name,
        alloc: AllocId,
        services: Vec<ServiceRegistration>,
    ) {
        let key = |service: &ServiceRegistration| {
            (Name::clone(namespace), Name::clone(&service.instance.name), alloc)
        };
        let old = self.services.remove(&alloc);
        for service in old.iter().flat_map(|old| old.iter()) {
            self.services_by_name.remove(&key(service));
        }
        for service in &services {
            self.services_by_name.insert(key(service));
        }
        if old.is_some() || !services.is_empty() {
            self.indexes.set(Table::Services, self.index);
        }
        if !services.is_empty() {
            self.services.insert(alloc, Arc::new(services));
        }
    }
}
