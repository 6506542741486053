//! Intentions of the service mesh.

use maud::{Markup, Render, html};
use model::{Intention, IntentionAction, ServiceKey};
use serde_json::json;
use state::State;

use crate::look::{Action, List, Mark, encode, field};
use crate::{Question, Reader, Right};

const API: &str = "/v1/connect/intentions";
const WRITE: &str = "write-intentions";

/// Lists the intentions that the reader may see, or those that cover one service.
pub(super) fn section(
    state: &State,
    reader: &Reader<'_>,
    question: &Question,
    service: Option<&ServiceKey>,
) -> Markup {
    let is_shown = |intention: &&Intention| match (service, &*intention.destination.namespace) {
        (Some(service), _) => intention.covers(service),
        (None, namespace) => {
            namespace == ServiceKey::ANY || (reader.shows(namespace) && reader.may(Right::ReadJob(namespace)))
        }
    };
    let mut rows: Vec<&Intention> = state.intentions().filter(is_shown).collect();
    rows.sort_by_key(|intention| std::cmp::Reverse(intention.precedence()));

    let namespace = service
        .map_or_else(|| reader.home(state, |name| reader.can(WRITE, name)), |service| &service.namespace);
    html! {
        div .title {
            h2 { "Intentions" }
            @if reader.can(WRITE, namespace) { div .actions { (create(namespace, service)) } }
        }
        p .muted {
            "The first that matches a call through the mesh decides. Without one, calls are allowed within a namespace and denied between namespaces."
        }
        @if !rows.is_empty() { (list(reader, question, &rows)) }
    }
}

fn list(reader: &Reader<'_>, question: &Question, rows: &[&Intention]) -> Markup {
    let code = |key: &ServiceKey| html! { code { (key.to_string()) } };
    List::new(question, "intentions", rows, |row| format!("{} {}", row.source, row.destination))
        .status(|row| match row.action {
            IntentionAction::Allow => (Mark::Ok, "allow"),
            IntentionAction::Deny => (Mark::Bad, "deny"),
        })
        .column("Source", |row| row.source.to_string(), |row| code(&row.source))
        .column("Destination", |row| row.destination.to_string(), |row| code(&row.destination))
        .text("Description", |row| &row.description)
        .wide()
        .minor()
        .column("Change", |_| "", |row| html! { @if may_write(reader, row) { (delete(row)) } })
        .render()
}

fn may_write(reader: &Reader<'_>, intention: &Intention) -> bool {
    match &*intention.destination.namespace {
        ServiceKey::ANY => reader.may(Right::Manage),
        namespace => reader.can(WRITE, namespace),
    }
}

fn create(namespace: &str, service: Option<&ServiceKey>) -> Action {
    let fields = html! {
        (field::required("Source", "Source", ""))
        (field::required("Destination", "Destination", service.map_or("", |service| &service.name)))
        (field::one_of("Action", "Action", &["allow", "deny"]))
        (field::optional("Description", "Description", ""))
    };
    Action::post("Add intention", format!("{API}?namespace={}", encode(namespace)))
        .body(json!({ "Replace": true }))
        .confirm(format!("Name a service of namespace {namespace:?}, NAMESPACE/NAME, or * for all."))
        .fields(fields)
}

fn delete(Intention { source, destination, .. }: &Intention) -> Action {
    let path = format!(
        "{API}?source={}&destination={}",
        encode(&source.to_string()),
        encode(&destination.to_string())
    );
    Action::delete("Delete", path).confirm(format!("Delete the intention {source} => {destination}?"))
}
