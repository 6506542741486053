//! Services in the built-in registry, and their instances.

use std::collections::BTreeMap;

use maud::{Markup, Render, html};
use model::{Alloc, JobKey, Name, ServiceInstance};
use state::State;

use super::Missing;
use crate::frame::{Section, page};
use crate::look::{
    List, alloc_link, breadcrumb, encode, heading, job_link, node_link, of_alloc, split_namespace,
};
use crate::{Page, Question, Reader, Right};

type Instance<'a> = (&'a Alloc, &'a ServiceInstance);

/// All services, or the instances of the one that the path names.
///
/// # Errors
/// The service has no instances that the reader may see.
pub fn services(state: &State, reader: &Reader<'_>, question: &Question) -> Result<Page, Missing> {
    if question.view().is_empty() {
        let main = html! { (heading("Services", html! {}, html! {})) (names(state, reader, question)) };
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
        (instances(reader, question, &rows))
    };
    Ok(page(state, reader, Section::Services, name, &main))
}

pub(super) fn link(namespace: &str, name: &str) -> Markup {
    html! { a href={ "/ui/services/" (encode(name)) "@" (encode(namespace)) } { (name) } }
}

fn tags(tags: &[Name]) -> Markup {
    html! { @for tag in tags { span .tag { (tag) } " " } }
}

fn names(state: &State, reader: &Reader<'_>, question: &Question) -> Markup {
    let mut found = BTreeMap::new();
    for (namespace, name, id) in state.service_names().filter(|(namespace, ..)| reader.shows_jobs(namespace))
    {
        let Some(alloc) = state.alloc(id) else { continue };
        for one in state.services_of_alloc(id).iter().filter(|one| one.instance.name == *name) {
            found.entry((name, namespace)).or_insert((alloc, &one.instance, 0_u64)).2 += 1;
        }
    }
    let rows: Vec<_> = found.into_values().collect();
    List::new(question, "services", &rows, |(alloc, one, _)| format!("{}@{}", one.name, alloc.job.namespace))
        .column("Service", |row| &*row.1.name, |row| link(&row.0.job.namespace, &row.1.name))
        .text("Namespace", |row| &row.0.job.namespace)
        .only_if(reader.spans_namespaces(state))
        .column("Job", |row| &row.0.job.id, |row| job_link(&row.0.job_key(), &row.0.job.name))
        .number("Instances", |row| row.2)
        .column("Tags", |row| row.1.tags.join(" "), |row| tags(&row.1.tags))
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
    let in_consul: Vec<&str> =
        declared.filter(|one| one.provider != "nomad").map(|one| one.name.as_str()).collect();
    html! {
        @if !in_consul.is_empty() { p { "Services in Consul: " (in_consul.join(", ")) } }
        (instances(reader, question, &rows))
    }
}

fn instances(reader: &Reader<'_>, question: &Question, rows: &[Instance<'_>]) -> Markup {
    let address = |row: &Instance<'_>| format!("{}:{}", row.1.address, row.1.port);
    let client = |row: &Instance<'_>| node_link(row.0.node, &row.0.node_name, reader.may(Right::ReadNodes));
    List::new(question, "service instances", rows, |row| row.1.id.to_string())
        .status(|row| of_alloc(row.0))
        .column("Service", |row| &*row.1.name, |row| link(&row.0.job.namespace, &row.1.name))
        .menu()
        .column("Address", address, |row| html! { code { (address(row)) } })
        .column("Allocation", |row| row.0.id.to_string(), |row| alloc_link(row.0))
        .column("Client", |row| &*row.0.node_name, client)
        .minor()
        .column("Tags", |row| row.1.tags.join(" "), |row| tags(&row.1.tags))
        .minor()
        .render()
}
