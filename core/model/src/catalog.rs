//! The catalog: a client's copy of the service registry, for DNS, templates and the mesh.
//!
//! A client names the namespaces that its allocations use. Its server sends all of them as [`CatalogChange`]s to an
//! empty catalog, and then what changes.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{AllocId, Intention, MeshRoot, Name, NodeId, ServiceHealth, ServiceInstance};

/// Most namespaces that one client follows.
pub const MAX_CATALOG_NAMESPACES: usize = 4_096;
/// The estimated size from which a push is continued in another message.
const PIECE_BYTES: usize = 1 << 20;

/// A service instance with its node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CatalogEntry {
    /// The instance. One without a port has its node's address.
    pub instance: ServiceInstance,
    /// Its health, which is critical while its node is disconnected.
    pub health: ServiceHealth,
    /// Its node.
    pub node: NodeId,
    /// The node's name.
    pub node_name: Name,
    /// The node's address.
    pub node_address: Name,
    /// The node's datacenter.
    pub datacenter: Name,
}

/// One change of a catalog.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum CatalogChange {
    /// Sets whether the cluster has no Consul, so that the catalog answers in its place.
    NoConsul(bool),
    /// Replaces the roots of the mesh.
    Roots(Vec<MeshRoot>),
    /// Adds a namespace, or changes its rules.
    Namespace {
        /// Its name.
        name: Name,
        /// Whether bridge traffic from other namespaces is dropped.
        isolated: bool,
        /// The intentions that cover its services.
        intentions: Vec<Intention>,
    },
    /// Replaces the services of an allocation.
    Services {
        /// Its namespace.
        namespace: Name,
        /// The allocation.
        alloc: AllocId,
        /// Its services; none once it has withdrawn them.
        entries: Vec<CatalogEntry>,
    },
}

impl CatalogChange {
    fn estimated_bytes(&self) -> usize {
        const ROW: usize = 1_024;
        match self {
            Self::NoConsul(_) => 0,
            Self::Roots(roots) => roots.len() * ROW,
            Self::Namespace { intentions, .. } => (intentions.len() + 1) * ROW,
            Self::Services { entries, .. } => {
                let tags = entries.iter().flat_map(|entry| &entry.instance.tags);
                (entries.len() + 1) * ROW + tags.map(|tag| tag.len()).sum::<usize>()
            }
        }
    }
}

/// Changes in one message.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CatalogPush {
    /// The changes, in order.
    pub changes: Vec<CatalogChange>,
    /// Whether the next message goes on. Until the last one the catalog may lack instances.
    pub more: bool,
}

impl CatalogPush {
    /// Returns a push in which these namespaces have no services and no rules.
    #[must_use]
    pub fn empty(namespaces: Vec<Name>) -> Self {
        let empty = |name| CatalogChange::Namespace { name, isolated: false, intentions: Vec::new() };
        Self { changes: namespaces.into_iter().map(empty).collect(), more: false }
    }

    /// Divides changes among messages of a bounded size.
    #[must_use]
    pub fn pieces(changes: Vec<CatalogChange>) -> Vec<Self> {
        let (mut pieces, mut piece, mut bytes) = (Vec::new(), Self::default(), 0);
        for change in changes {
            if bytes > PIECE_BYTES {
                pieces.push(Self { changes: std::mem::take(&mut piece.changes), more: true });
                bytes = 0;
            }
            bytes += change.estimated_bytes();
            piece.changes.push(change);
        }
        pieces.push(piece);
        pieces
    }
}

/// A client's copy of the registry.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Catalog {
    /// Whether the cluster has no Consul.
    pub no_consul: bool,
    /// The roots of the mesh.
    pub roots: Vec<MeshRoot>,
    /// The namespaces that the client follows. One that has not changed keeps its pointer.
    pub namespaces: BTreeMap<Name, Arc<NamespaceCatalog>>,
}

/// The services and rules of one namespace.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NamespaceCatalog {
    /// Whether bridge traffic from other namespaces is dropped.
    pub isolated: bool,
    /// The intentions that cover its services.
    pub intentions: Vec<Intention>,
    services: BTreeMap<AllocId, Arc<[CatalogEntry]>>,
}

impl NamespaceCatalog {
    /// Returns the instances of one allocation.
    #[must_use]
    pub fn entries_of(&self, alloc: AllocId) -> &[CatalogEntry] {
        self.services.get(&alloc).map_or(&[], |entries| entries)
    }

    /// Returns all instances, by allocation.
    pub fn entries(&self) -> impl Iterator<Item = &CatalogEntry> {
        self.services.values().flat_map(|entries| entries.iter())
    }
}

impl Catalog {
    /// Applies one change.
    pub fn apply(&mut self, change: CatalogChange) {
        match change {
            CatalogChange::NoConsul(no_consul) => self.no_consul = no_consul,
            CatalogChange::Roots(roots) => self.roots = roots,
            CatalogChange::Namespace { name, isolated, intentions } => {
                let namespace = self.namespace_mut(name);
                (namespace.isolated, namespace.intentions) = (isolated, intentions);
            }
            CatalogChange::Services { namespace, alloc, entries } => {
                let services = &mut self.namespace_mut(namespace).services;
                if entries.is_empty() {
                    services.remove(&alloc);
                } else {
                    services.insert(alloc, entries.into());
                }
            }
        }
    }

    fn namespace_mut(&mut self, name: Name) -> &mut NamespaceCatalog {
        Arc::make_mut(self.namespaces.entry(name).or_default())
    }
}
