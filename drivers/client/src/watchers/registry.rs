//! The template functions `service` and `services` in a cluster without Consul: the catalog in the form of Consul's answers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::catalog::{CatalogEntry, NamespaceCatalog};
use model::{Name, ServiceHealth};
use render::{ConsulEndpoint, ConsulQuery, NeedValue};
use serde_json::{Value, json};

use super::Watcher;

pub(super) const NO_CONSUL: &str = "this client has no Consul";

pub(super) fn can_answer(query: &ConsulQuery) -> bool {
    matches!(query.endpoint, ConsulEndpoint::Service | ConsulEndpoint::Services)
        && query.parameters.keys().all(|key| ["tag", "dc", "near"].contains(&key.as_str()))
}

/// Follows a query in the task's namespace until it is dropped.
pub(super) async fn watch(watcher: &Watcher, query: &ConsulQuery) {
    let Some(context) = watcher.shared.allocs.context(watcher.access.alloc) else { return };
    let name = Name::from(context.job.namespace.as_str());
    let mut subscription = watcher.shared.catalog.subscribe([Name::clone(&name)].into());
    loop {
        let catalog = subscription.latest();
        match catalog.namespaces.get(&name) {
            Some(namespace) if catalog.no_consul => watcher.publish(Arc::new(answer(query, namespace)), None),
            Some(_) => watcher.update(|entry| {
                let reason =
                    format!("{NO_CONSUL}; if the cluster has none, set no_consul = true on its servers");
                entry.answer.replace(NeedValue::Refused(reason)) != entry.answer
            }),
            None => {}
        }
        subscription.changed().await;
    }
}

fn answer(query: &ConsulQuery, namespace: &NamespaceCatalog) -> Value {
    let wanted = |key: &str| query.parameters.get(key).map(String::as_str);
    let entries =
        namespace.entries().filter(|entry| wanted("dc").is_none_or(|name| *entry.datacenter == *name));

    if query.endpoint == ConsulEndpoint::Services {
        let mut tags: BTreeMap<&Name, BTreeSet<&Name>> = BTreeMap::new();
        for entry in entries {
            tags.entry(&entry.instance.name).or_default().extend(&entry.instance.tags);
        }
        return json!(tags);
    }

    let matches = |entry: &&CatalogEntry| {
        let instance = &entry.instance;
        instance.name.eq_ignore_ascii_case(&query.name)
            && wanted("tag").is_none_or(|tag| instance.tags.iter().any(|own| own.eq_ignore_ascii_case(tag)))
    };
    entries.filter(matches).map(health_entry).collect()
}

fn health_entry(entry: &CatalogEntry) -> Value {
    let instance = &entry.instance;
    let check = |name: &str, health: ServiceHealth| {
        let status = if health.gets_traffic() { health } else { ServiceHealth::Critical };
        json!({
            "Node": entry.node_name, "CheckID": name, "Name": name, "Status": status,
            "ServiceID": instance.id, "ServiceName": instance.name,
        })
    };
    let mut checks: Vec<Value> =
        instance.checks.iter().map(|report| check(&report.name, report.health)).collect();
    if entry.health != instance.health() {
        checks.push(check("Node connected", entry.health));
    }

    json!({
        "Node": {
            "ID": entry.node.to_string(), "Node": entry.node_name, "Address": entry.node_address,
            "Datacenter": entry.datacenter, "TaggedAddresses": {}, "Meta": {},
        },
        "Service": {
            "ID": instance.id, "Service": instance.name, "Tags": instance.tags, "Address": instance.address,
            "Port": instance.port, "TaggedAddresses": {}, "Meta": {}, "Weights": { "Passing": 1, "Warning": 1 },
        },
        "Checks": checks,
    })
}
