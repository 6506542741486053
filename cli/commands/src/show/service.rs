//! Services that are registered natively.

use std::collections::{BTreeMap, BTreeSet};

use api::view::{NamespaceServicesView, ServiceView};
use frontend::format::{KeyValue, Length, Table};

/// Returns services by name as a table, with their namespaces if asked for.
#[must_use]
pub fn service_list(namespaces: &[NamespaceServicesView], of_all: bool) -> String {
    let mut rows: Vec<(&str, &str, Vec<String>)> = Vec::new();
    for namespace in namespaces {
        for service in &namespace.services {
            let mut tags = service.tags.clone();
            tags.sort();
            rows.push((&service.service_name, &namespace.namespace, tags));
        }
    }
    if rows.is_empty() {
        return "No service registrations found".to_owned();
    }
    rows.sort_by(Ord::cmp);
    let mut table =
        Table::new(if of_all { &["Service Name", "Namespace", "Tags"] } else { &["Service Name", "Tags"] });
    for (name, namespace, tags) in rows {
        let tags = bracketed(&tags);
        if of_all {
            table.row([name, namespace, &tags]);
        } else {
            table.row([name, &tags]);
        }
    }
    table.render()
}

/// Returns the names of services, one a line.
#[must_use]
pub fn service_names(namespaces: &[NamespaceServicesView]) -> String {
    let services = namespaces.iter().flat_map(|namespace| &namespace.services);
    let mut names: Vec<&str> = services.map(|service| service.service_name.as_str()).collect();
    names.sort_unstable();
    names.dedup();
    names.join("\n")
}

/// Returns registrations as a table, or each as a block.
#[must_use]
pub fn service_info(services: &[ServiceView], length: Length) -> String {
    if services.is_empty() {
        return "No service registrations found".to_owned();
    }
    if length == Length::Full {
        return services.iter().map(block).collect();
    }
    let columns = if services.iter().any(has_health) { 6 } else { 5 };
    let mut table = Table::new(&["Job ID", "Address", "Tags", "Node ID", "Alloc ID", "Health"][..columns]);
    for service in services {
        let cells = [
            service.job_id.clone(),
            address(service),
            bracketed(&service.tags),
            length.id(&service.node_id).to_owned(),
            length.id(&service.alloc_id).to_owned(),
            health(service),
        ];
        table.row(cells.into_iter().take(columns));
    }
    table.render()
}

/// Returns how many instances of each service of a job are healthy; `None` if none has checks.
pub(super) fn health_table(services: &[ServiceView]) -> Option<String> {
    let mut by_name: BTreeMap<&str, Vec<&ServiceView>> = BTreeMap::new();
    for service in services {
        by_name.entry(&service.service_name).or_default().push(service);
    }

    let mut table = Table::new(&["Name", "Healthy", "Unhealthy", "Checks Not Passing"]);
    for (name, instances) in by_name {
        let healthy =
            instances.iter().filter(|instance| ["passing", "warning"].contains(&&*instance.health)).count();
        let checks: BTreeSet<&str> = instances.iter().flat_map(|instance| not_passing(instance)).collect();
        let checks = Vec::from_iter(checks).join(", ");
        table.row([name.to_owned(), healthy.to_string(), (instances.len() - healthy).to_string(), checks]);
    }
    services.iter().any(has_health).then(|| table.render())
}

/// Whether more is known of an instance than that it is registered.
fn has_health(service: &ServiceView) -> bool {
    !service.checks.is_empty() || service.health == "critical"
}

fn not_passing(service: &ServiceView) -> impl Iterator<Item = &str> {
    service.checks.iter().filter(|check| check.status != "passing").map(|check| check.name.as_str())
}

fn health(service: &ServiceView) -> String {
    match (service.health.as_str(), Vec::from_iter(not_passing(service)).join(", ")) {
        _ if !has_health(service) => "no checks".to_owned(),
        ("critical", checks) if checks.is_empty() => "critical (its node is disconnected)".to_owned(),
        (health, checks) if checks.is_empty() => health.to_owned(),
        (health, checks) => format!("{health} ({checks})"),
    }
}

fn block(service: &ServiceView) -> String {
    let text = KeyValue::new()
        .add("ID", &service.id)
        .add("Service Name", &service.service_name)
        .add("Namespace", &service.namespace)
        .add("Job ID", &service.job_id)
        .add("Alloc ID", &service.alloc_id)
        .add("Node ID", &service.node_id)
        .add("Datacenter", &service.datacenter)
        .add("Address", address(service))
        .add("Tags", bracketed(&service.tags))
        .add_some("Health", has_health(service).then(|| health(service)))
        .render();
    text + "\n\n"
}

fn address(service: &ServiceView) -> String {
    match service.port {
        0 => service.address.clone(),
        port if service.address.contains(':') => format!("[{}]:{port}", service.address),
        port => format!("{}:{port}", service.address),
    }
}

fn bracketed(tags: &[String]) -> String {
    format!("[{}]", tags.join(","))
}
