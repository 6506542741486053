//! Changes of the catalog that one client has yet to learn.

use std::collections::{BTreeMap, BTreeSet};

use model::catalog::{CatalogChange, CatalogEntry};
use model::{Alloc, AllocId, Intention, Name, NodeId, ServiceInstance};
use state::tables::RegistryMark;
use state::{State, Table};

/// The tables that a catalog is made of.
pub const TABLES: [Table; 6] =
    [Table::Services, Table::Checks, Table::Nodes, Table::Intentions, Table::Namespaces, Table::RootKeys];

/// The part of the registry that a client follows, as it was last sent.
#[derive(Debug)]
pub struct CatalogWatch {
    node: NodeId,
    /// The wanted namespaces in which the node has had no business so far.
    withheld: Vec<Name>,
    /// The isolation and the intentions of each namespace; `None` before the first changes.
    rules: BTreeMap<Name, Option<(bool, Vec<Intention>)>>,
    /// The index of the tables that the rules were read from.
    rules_index: Option<u64>,
    mark: Option<RegistryMark>,
}

impl CatalogWatch {
    /// Follows those of the `wanted` namespaces that the node's allocations are in, or that their upstreams name.
    #[must_use]
    pub fn new(node: NodeId, wanted: &[Name]) -> Self {
        Self { node, withheld: wanted.to_vec(), rules: BTreeMap::new(), rules_index: None, mark: None }
    }

    /// Whether a change of the node's allocations may add a namespace.
    #[must_use]
    pub const fn withholds_any(&self) -> bool {
        !self.withheld.is_empty()
    }

    /// Returns the changes since the last call, and everything of a namespace that is new.
    pub fn next(&mut self, state: &State) -> Vec<CatalogChange> {
        let has_grown = self.withholds_any() && self.admit_namespaces(state);
        let mut changes = self.changed_rules(state);

        let mark = self.mark.replace(state.mark_registry());
        let mut changed = mark.map(|mark| state.services_changed_since(&mark)).unwrap_or_default();
        if has_grown {
            changed.extend(self.all_services(state));
        }
        let followed = changed.into_iter().filter(|(namespace, _)| self.rules.contains_key(namespace));
        changes.extend(followed.map(|(namespace, alloc)| {
            let entries = state.alloc(alloc).map(|alloc| entries(state, alloc)).unwrap_or_default();
            CatalogChange::Services { namespace, alloc, entries }
        }));
        changes
    }

    /// Begins to follow the withheld namespaces that the node uses by now, as after a restore. Returns whether there are any.
    fn admit_namespaces(&mut self, state: &State) -> bool {
        let mut used = BTreeSet::new();
        for alloc in state.allocs_on_node(self.node) {
            used.insert(alloc.job.namespace.as_str());
            used.extend(alloc.task_group().into_iter().flat_map(|group| group.upstream_namespaces()));
        }

        let before = self.rules.len();
        for name in self.withheld.extract_if(.., |name| used.contains(&**name)) {
            self.rules.insert(name, None);
            self.rules_index = None;
        }
        self.rules.len() > before
    }

    fn all_services(&self, state: &State) -> BTreeSet<(Name, AllocId)> {
        let of = |name: &Name| {
            let namespace = Name::clone(name);
            state.service_allocs(name).into_iter().map(move |alloc| (Name::clone(&namespace), alloc))
        };
        self.rules.keys().flat_map(of).collect()
    }

    fn changed_rules(&mut self, state: &State) -> Vec<CatalogChange> {
        let index = state.indexes.newest(&[Table::Intentions, Table::Namespaces]).max(state.restored);
        if self.rules_index.replace(index) == Some(index) {
            return Vec::new();
        }

        let mut changes = Vec::new();
        for (name, sent) in &mut self.rules {
            let rules = (state.is_isolated(name), state.intentions_covering(name).cloned().collect());
            if sent.as_ref() != Some(&rules) {
                let (isolated, intentions) = sent.insert(rules).clone();
                changes.push(CatalogChange::Namespace { name: Name::clone(name), isolated, intentions });
            }
        }
        changes
    }
}

fn entries(state: &State, alloc: &Alloc) -> Vec<CatalogEntry> {
    let Some(node) = state.node(alloc.node) else { return Vec::new() };
    let node_address =
        node.resources.networks.first().map(|network| Name::clone(&network.ip)).unwrap_or_default();
    let entry = |instance: &ServiceInstance| {
        let address = if instance.address.is_empty() { &node_address } else { &instance.address };
        CatalogEntry {
            instance: ServiceInstance { address: Name::clone(address), ..instance.clone() },
            health: state.service_health(alloc, instance),
            node: node.id,
            node_name: Name::clone(&node.name),
            node_address: Name::clone(&node_address),
            datacenter: Name::clone(&node.datacenter),
        }
    };
    state.services_of_alloc(alloc.id).iter().map(|service| entry(&service.instance)).collect()
}
