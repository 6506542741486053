//! Warnings about tags and names that need Consul's own mesh or catalog.
//!
//! Limits: searches the text of a task's `env`, `config` and embedded templates.

use std::collections::BTreeSet;

use crate::{Service, Task, TaskGroup};

const SEE: &str = "see 'nomadctl help networking'";
/// Settings with which Traefik and Prometheus read Consul's catalog.
const CATALOG_READERS: [&str; 3] = ["consulcatalog", "consul_sd_configs", "registry.consul"];
/// Services that register themselves with Consul, and are in no job.
const AGENT_NAMES: [&str; 3] =
    ["nomad.service.consul", "nomad-client.service.consul", "consul.service.consul"];
const MESH_DOMAINS: [&str; 3] = [".connect.consul", ".virtual.consul", ".ingress.consul"];
const OTHER_DOMAINS: [&str; 2] = [".node.consul", ".query.consul"];
/// Warnings for one task.
const MAX_PER_TASK: usize = 3;

pub(super) fn warnings(group: &TaskGroup, no_consul: bool) -> Vec<String> {
    let mut warnings = Vec::new();
    for service in group.services.iter().chain(group.tasks.iter().flat_map(|task| &task.services)) {
        let problem = of_tags(service, no_consul);
        warnings.extend(
            problem.map(|problem| {
                format!("group {:?} service {:?}: {problem}; {SEE}", group.name, service.name)
            }),
        );
    }
    for task in group.tasks.iter().filter(|_| no_consul) {
        let problems = of_task(group, task).into_iter().take(MAX_PER_TASK);
        warnings.extend(
            problems.map(|problem| format!("group {:?} task {:?}: {problem}; {SEE}", group.name, task.name)),
        );
    }
    warnings
}

fn of_tags(service: &Service, no_consul: bool) -> Option<&'static str> {
    let sidecar = service.connect.as_ref().and_then(|connect| connect.sidecar_service.as_ref());
    let tags = service
        .tags
        .iter()
        .chain(&service.canary_tags)
        .chain(sidecar.into_iter().flat_map(|sidecar| &sidecar.tags));
    let has_tag = |start: &str| {
        tags.clone().any(|tag| tag.get(..start.len()).is_some_and(|tag| tag.eq_ignore_ascii_case(start)))
    };

    if (sidecar.is_some() || no_consul) && has_tag("traefik.consulcatalog.connect=true") {
        Some("the tag traefik.consulcatalog.connect needs Consul's mesh; give Traefik an upstream instead")
    } else if sidecar.is_some()
        && service.port_label.parse::<u16>().is_ok()
        && has_tag("traefik.enable=true")
        && !service.tags.iter().any(|tag| tag.ends_with("@file"))
    {
        Some("Traefik cannot reach a mesh service at its registered port; give Traefik an upstream")
    } else if no_consul && has_tag("urlprefix-") {
        Some("Fabio reads urlprefix- tags from Consul's catalog, and this cluster has no Consul")
    } else {
        None
    }
}

fn of_task(group: &TaskGroup, task: &Task) -> BTreeSet<String> {
    let config = task.config.as_ref().map(|config| config.0.to_string());
    let templates = task.templates.iter().map(|template| &template.data);
    let texts = task.env.keys().chain(task.env.values()).chain(templates).chain(&config);
    let words = texts.flat_map(|text| {
        text.split(|letter: char| !letter.is_ascii_alphanumeric() && !".-_".contains(letter))
    });

    let mentions_consul =
        |word: &&str| word.len() <= 253 && (word.contains("consul") || word.contains("CONSUL"));
    let problem = |word: &str| {
        let name = word.trim_matches('.').to_ascii_lowercase();
        if let Some(reader) = CATALOG_READERS.iter().find(|reader| name.contains(**reader)) {
            Some(format!("{reader} reads Consul's catalog, and this cluster has no Consul"))
        } else if AGENT_NAMES.contains(&name.as_str())
            || MESH_DOMAINS.iter().chain(&OTHER_DOMAINS).any(|domain| name.ends_with(domain))
        {
            Some(format!("only Consul resolves {name}, and this cluster has none"))
        } else {
            (name.ends_with(".service.consul") && group.is_in_host_network(task))
                .then(|| format!("{name} does not resolve in the host's network; use mode = \"bridge\""))
        }
    };
    words.filter(mentions_consul).filter_map(problem).collect()
}
