//! Namespaces. Settings that the form does not show are kept when it is saved.

use maud::{Markup, Render, html};
use model::Namespace;
use state::State;

use super::{Editor, Kind, link};
use crate::Question;
use crate::look::{Action, List, encode, field};

pub(super) const KIND: Kind =
    Kind { path: "namespaces", title: "Namespaces", noun: "namespace", list, editor };

fn list(state: &State, question: &Question) -> Markup {
    let rows: Vec<_> = state.namespaces().collect();
    List::new(question, "namespaces", &rows, |one| one.name.clone())
        .column("Name", |one| &one.name, |one| link(KIND.path, &one.name, &one.name))
        .text("Description", |one| &one.description)
        .wide()
        .text("Quota", |one| &one.quota)
        .render()
}

fn editor(state: &State, name: Option<&str>) -> Option<Editor> {
    let blank = Namespace::default();
    let namespace: &Namespace = if let Some(name) = name { state.namespace(name)? } else { &blank };
    let fields = html! {
        @if name.is_none() { (field::required("Name", "Name", "")) }
        (field::optional("Description", "Description", &namespace.description))
        (field::optional("Quota", "Quota", &namespace.quota))
        (field::switch("Drop bridge traffic from other namespaces", "IsolateNetwork", namespace.isolate_network))
        (field::code("Metadata, as JSON", "Meta", "json", &format!("{:#}", serde_json::json!(namespace.meta))))
    };
    let save = Action::post("Save", "/v1/namespace/{Name}").body(namespace.to_json()).fields(fields);
    let api_path = format!("/v1/namespace/{}", encode(&namespace.name));
    Some(Editor {
        name: namespace.name.clone(),
        save: if name.is_none() {
            save.procedure("create")
        } else {
            save.if_unchanged(&api_path, "ModifyIndex", namespace.modify_index)
        },
        api_path,
        details: html! { p { a href={ "/ui/jobs?namespace=" (encode(&namespace.name)) } { "Show its jobs" } } },
    })
}
