//! Services in the built-in registry, and their instances.

use std::collections::BTreeMap;

use maud::{Markup, Render, html};
use model::{Alloc, JobKey, Name, ServiceHealth, ServiceInstance, ServiceKey, ServiceProvider};
use state::State;

use super::{Missing, intentions};
use crate::frame::{Section, page};
use crate::look::{
    List, Mark, alloc_link, breadcrumb, encode, heading, job_link, node_link, of_health, shape,
    split_namespace, tabs,
};
use crate::{Page, Question, Reader, Right};

type Instance<'a> = (&'a Alloc, &'a ServiceInstance);

/// All services, or the instances of the one that the path names.
///
/// # Errors
/// The service has no instances that the reader may see.
pub fn services(state: &State, reader: &Reader<'_>, question: &Question) -> Result<Page, Missing> {
    if question.view().is_empty() {
        let main = html! { (heading("Services", html! {}, html! {})) (overview(state, reader, question)) };
        return Ok(page(state, reader, Section::Services, "Services", &main));
    }
    let (name, namespace) = split_namespace(question.view());
    let found = state.services_named(namespace, name);
    let rows: Vec<Instance<'_>> =
        found.filter_map(|(id, one)| Some((&**state.alloc(id)?, &one.instance))).collect();
    if rows.is_empty() || !reader.may(Right::ReadJob(namespace)) {
        return Err(Missing("service"));
    }
    let main = html! {
        (breadcrumb("/ui/services", "Services"))
        (heading(name, html! { span .muted { "namespace " (namespace) } }, html! {}))
        @if rows.iter().any(|(_, instance)| instance.mesh.is_some()) {
            (views(question, "Instances", &format!("/ui/services/{}@{}", encode(name), encode(namespace))))
        }
        @if shows_intentions(question) {
            (intentions::section(state, reader, question, Some(&ServiceKey::new(namespace, name))))
        } @else {
            (instances(state, reader, question, &rows))
        }
    };
    Ok(page(state, reader, Section::Services, name, &main))
}

fn overview(state: &State, reader: &Reader<'_>, question: &Question) -> Markup {
    html! {
        (views(question, "Services", "/ui/services"))
        @if shows_intentions(question) { (intentions::section(state, reader, question, None)) } @else { (names(state, reader, question)) }
    }
}

fn shows_intentions(question: &Question) -> bool {
    question.text("tab") == "intentions"
}

fn views(question: &Question, first: &str, path: &str) -> Markup {
    let is_second = shows_intentions(question);
    tabs(
        "Views",
        [(path.to_owned(), first, !is_second), (format!("{path}?tab=intentions"), "Intentions", is_second)],
    )
}

pub(super) fn link(namespace: &str, name: &str) -> Markup {
    html! { a href={ "/ui/services/" (encode(name)) "@" (encode(namespace)) } { (name) } }
}

fn tags(tags: &[Name]) -> Markup {
    html! { @for tag in tags { span .tag { (tag) } " " } }
}

/// A service with the counts of its instances.
struct Summary<'a> {
    alloc: &'a Alloc,
    instance: &'a ServiceInstance,
    instances: u64,
    healthy: u64,
    worst: ServiceHealth,
}

impl Summary<'_> {
    fn status(&self) -> (Mark, &'static str) {
        match self.worst {
            ServiceHealth::Critical if self.healthy == 0 => (Mark::Bad, "down"),
            ServiceHealth::Critical => (Mark::Bad, "degraded"),
            ServiceHealth::Passing | ServiceHealth::Warning | ServiceHealth::Pending => {
                status_of(self.worst, self.instance)
            }
        }
    }
}

fn status_of(health: ServiceHealth, instance: &ServiceInstance) -> (Mark, &'static str) {
    if health == ServiceHealth::Passing && instance.checks.is_empty() {
        (Mark::Done, "no checks")
    } else {
        of_health(health)
    }
}

fn names(state: &State, reader: &Reader<'_>, question: &Question) -> Markup {
    let mut found = BTreeMap::new();
    for (namespace, name, id) in state.service_names().filter(|(namespace, ..)| reader.shows_jobs(namespace))
    {
        let Some(alloc) = state.alloc(id) else { continue };
        let instances = state.services_of_alloc(id).iter().map(|service| &service.instance);
        for instance in instances.filter(|instance| instance.name == *name) {
            let health = state.service_health(alloc, instance);
            let summary = found.entry((name, namespace)).or_insert(Summary {
                alloc,
                instance,
                instances: 0,
                healthy: 0,
                worst: health,
            });
            summary.instances += 1;
            summary.healthy += u64::from(health.gets_traffic());
            summary.worst = summary.worst.max(health);
        }
    }
    let rows: Vec<_> = found.into_values().collect();
    List::new(question, "services", &rows, |row| format!("{}@{}", row.instance.name, row.alloc.job.namespace))
        .status(|row| row.status())
        .column(
            "Service",
            |row| &*row.instance.name,
            |row| link(&row.alloc.job.namespace, &row.instance.name),
        )
        .text("Namespace", |row| &row.alloc.job.namespace)
        .only_if(reader.spans_namespaces(state))
        .column("Job", |row| &row.alloc.job.id, |row| job_link(&row.alloc.job_key(), &row.alloc.job.name))
        .number("Healthy", |row| row.healthy)
        .number("Instances", |row| row.instances)
        .column("Tags", |row| row.instance.tags.join(" "), |row| tags(&row.instance.tags))
        .wide()
        .minor()
        .render()
}

/// The instances that a job has registered, and the names of its services in Consul.
pub(super) fn of_job(state: &State, reader: &Reader<'_>, question: &Question, key: &JobKey) -> Markup {
    let mut rows: Vec<Instance<'_>> = Vec::new();
    for alloc in state.allocs_of_job(key) {
        rows.extend(state.services_of_alloc(alloc.id).iter().map(|one| (&**alloc, &one.instance)));
    }
    let groups = state.job(key).into_iter().flat_map(|job| &job.task_groups);
    let declared = groups
        .flat_map(|group| group.services.iter().chain(group.tasks.iter().flat_map(|task| &task.services)));
    let is_here = |name: &str| rows.iter().any(|(_, instance)| *instance.name == *name);
    let in_consul: Vec<&str> = declared
        .filter(|service| service.provider != ServiceProvider::Nomad && !is_here(&service.name))
        .map(|service| service.name.as_str())
        .collect();
    html! {
        @if !in_consul.is_empty() { p { "Services in Consul: " (in_consul.join(", ")) } }
        (instances(state, reader, question, &rows))
    }
}

fn checks(instance: &ServiceInstance) -> Markup {
    html! { @for check in &instance.checks { span .status title=(check.health.as_str()) { (shape(of_health(check.health).0)) (check.name) } " " } }
}

fn instances(state: &State, reader: &Reader<'_>, question: &Question, rows: &[Instance<'_>]) -> Markup {
    let address = |row: &Instance<'_>| format!("{}:{}", row.1.address, row.1.port);
    let client = |row: &Instance<'_>| node_link(row.0.node, &row.0.node_name, reader.may(Right::ReadNodes));
    List::new(question, "service instances", rows, |row| row.1.id.to_string())
        .status(|row| status_of(state.service_health(row.0, row.1), row.1))
        .column("Service", |row| &*row.1.name, |row| link(&row.0.job.namespace, &row.1.name))
        .menu()
        .column("Address", address, |row| html! { code { (address(row)) } })
        .column("Allocation", |row| row.0.id.to_string(), |row| alloc_link(row.0))
        .ranked("Checks", |row| row.1.checks.len(), |row| checks(row.1))
        .minor()
        .column("Client", |row| &*row.0.node_name, client)
        .minor()
        .column("Tags", |row| row.1.tags.join(" "), |row| tags(&row.1.tags))
        .minor()
        .render()
}
