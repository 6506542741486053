//! ACL roles: named sets of policies.

use maud::{Markup, Render, html};
use model::AclRole;
use serde_json::json;
use state::State;

use super::{Editor, Kind, link, names_field, policies};
use crate::Question;
use crate::look::{Action, List, field};

pub(super) const KIND: Kind = Kind { path: "roles", title: "Roles", noun: "role", list, editor };

fn policy_names(role: &AclRole) -> String {
    role.policies.iter().map(|policy| policy.name.as_str()).collect::<Vec<_>>().join(", ")
}

fn list(state: &State, question: &Question) -> Markup {
    let mut rows: Vec<_> = state.acl_roles().collect();
    rows.sort_by_key(|role| role.name.as_str());
    List::new(question, "roles", &rows, |role| role.id.clone())
        .column("Role", |role| &role.name, |role| link(KIND.path, &role.id, &role.name))
        .column("Policies", |role| policy_names(role), |role| policy_names(role).render())
        .text("Description", |role| &role.description)
        .wide()
        .render()
}

fn editor(state: &State, id: Option<&str>) -> Option<Editor> {
    let blank = AclRole::default();
    let role: &AclRole = if let Some(id) = id { state.acl_role(id)? } else { &blank };
    let api_path = format!("/v1/acl/role/{}", role.id);
    let fields = html! {
        (field::required("Name", "Name", &role.name))
        (field::optional("Description", "Description", &role.description))
        (names_field("Policies", "Policies", "links", &policy_names(role)))
    };
    let save =
        Action::post("Save", api_path.trim_end_matches('/')).body(json!({ "ID": role.id })).fields(fields);
    Some(Editor {
        name: role.name.clone(),
        save: if id.is_none() {
            save
        } else {
            save.if_unchanged(&api_path, "ModifyIndex", role.modify_index)
        },
        api_path,
        details: policies::all_in_words(state, role.policies.iter().map(|policy| &policy.name)),
    })
}
