//! ACL tokens. No page holds a secret: that of a new token is downloaded as a file.

use std::collections::BTreeSet;

use maud::{Markup, Render, html};
use model::AclToken;
use serde_json::json;
use state::State;

use super::{Editor, Kind, link, names_field, policies};
use crate::Question;
use crate::look::{Action, List, field, when};

pub(super) const KIND: Kind = Kind { path: "tokens", title: "Tokens", noun: "token", list, editor };

fn name(token: &AclToken) -> &str {
    if token.name.is_empty() { &token.accessor_id } else { &token.name }
}

fn role_names(state: &State, token: &AclToken) -> String {
    let roles = token.roles.iter().filter_map(|role| state.acl_role(&role.id));
    roles.map(|role| role.name.as_str()).collect::<Vec<_>>().join(", ")
}

fn expiry(token: &AclToken) -> Markup {
    token.expiration_time.map_or_else(|| "never".render(), when)
}

fn list(state: &State, question: &Question) -> Markup {
    let mut rows: Vec<_> = state.acl_tokens().collect();
    rows.sort_by_key(|token| std::cmp::Reverse(token.create_index));
    List::new(question, "tokens", &rows, |token| token.accessor_id.clone())
        .column("Token", |token| name(token), |token| link(KIND.path, &token.accessor_id, name(token)))
        .text("Type", |token| &token.token_type)
        .menu()
        .column("Policies", |token| token.policies.join(", "), |token| token.policies.join(", ").render())
        .minor()
        .column("Roles", |token| role_names(state, token), |token| role_names(state, token).render())
        .minor()
        .time("Created", |token| token.create_time)
        .minor()
        .ranked(
            "Expires",
            |token| token.expiration_time.map_or(i64::MAX, |time| time.0),
            |token| expiry(token),
        )
        .render()
}

fn editor(state: &State, accessor: Option<&str>) -> Option<Editor> {
    let blank = AclToken::default();
    let token: &AclToken = if let Some(accessor) = accessor { state.acl_token(accessor)? } else { &blank };
    let api_path = format!("/v1/acl/token/{}", token.accessor_id);
    let fields = html! {
        (field::optional("Name", "Name", &token.name))
        label { "Type" (field::choice("Type", "Type", &token.token_type, ["client", "management"].map(|kind| (kind, kind)))) }
        (names_field("Policies", "Policies", "list", &token.policies.join(", ")))
        (names_field("Roles", "Roles", "links", &role_names(state, token)))
        @if accessor.is_none() {
            (field::omissible("Expires after, such as 8h (optional)", "ExpirationTTL"))
            (field::checkbox("Valid in all regions", "Global"))
            p .muted { "The secret is downloaded as a file." }
        }
    };
    let save = match accessor {
        None => Action::post("Create", "/v1/acl/token").procedure("createToken"),
        // The index is read from the list, which has no secrets.
        Some(accessor) => Action::post("Save", &api_path)
            .if_unchanged(&format!("/v1/acl/tokens?prefix={accessor}"), "ModifyIndex", token.modify_index)
            .body(json!({
                "AccessorID": accessor, "Global": token.global, "ExpirationTTL": token.expiration_ttl.0,
                "ExpirationTime": token.expiration_time.map(|time| time.to_string()),
            })),
    };
    Some(Editor {
        name: name(token).to_owned(),
        api_path,
        save: save.fields(fields),
        details: rights(state, token),
    })
}

/// Renders a token's details and permissions.
pub(in crate::pages) fn rights(state: &State, token: &AclToken) -> Markup {
    let roles = token.roles.iter().filter_map(|role| state.acl_role(&role.id));
    let of_roles = roles.flat_map(|role| &role.policies).map(|policy| &policy.name);
    let names: BTreeSet<&String> = token.policies.iter().chain(of_roles).collect();
    html! {
        dl {
            dt { "Accessor" } dd .id { (token.accessor_id) }
            dt { "Valid in" } dd { @if token.global { "all regions" } @else { "this region" } }
            dt { "Expires" } dd { (expiry(token)) }
        }
        @if token.token_type == "management" { p { "This is a management token: it allows everything." } }
        @else { (policies::all_in_words(state, names)) }
    }
}
