//! ACL policies, and their rules in words.

use acl::Rules;
use maud::{Markup, Render, html};
use model::AclPolicy;
use state::State;

use super::{Editor, Kind, link};
use crate::Question;
use crate::look::{Action, List, encode, field};

pub(super) const KIND: Kind = Kind { path: "policies", title: "Policies", noun: "policy", list, editor };

const EXAMPLE: &str = "namespace \"default\" {\n  policy = \"read\"\n}\n\nnode {\n  policy = \"read\"\n}\n";

fn list(state: &State, question: &Question) -> Markup {
    let rows: Vec<_> = state.acl_policies().map(|stored| &stored.policy).collect();
    List::new(question, "policies", &rows, |one| one.name.clone())
        .column("Policy", |one| &one.name, |one| link(KIND.path, &one.name, &one.name))
        .text("Attached to job", |one| one.job_acl.as_ref().map_or("", |workload| &workload.job))
        .minor()
        .text("Description", |one| &one.description)
        .wide()
        .render()
}

fn editor(state: &State, name: Option<&str>) -> Option<Editor> {
    let stored = if let Some(name) = name { Some(state.acl_policy(name)?) } else { None };
    let blank = AclPolicy { rules: EXAMPLE.to_owned(), ..AclPolicy::default() };
    let policy = stored.map_or(&blank, |stored| &stored.policy);
    let fields = html! {
        @if name.is_none() { (field::required("Name", "Name", "")) }
        (field::optional("Description", "Description", &policy.description))
        (field::code("Rules", "Rules", "text", &policy.rules))
    };
    let save = Action::post("Save", "/v1/acl/policy/{Name}").body(policy.to_json()).fields(fields);
    let api_path = format!("/v1/acl/policy/{}", encode(&policy.name));
    Some(Editor {
        name: policy.name.clone(),
        save: if name.is_none() {
            save.procedure("create")
        } else {
            save.if_unchanged(&api_path, "ModifyIndex", policy.modify_index)
        },
        api_path,
        details: html! { @if let Some(stored) = stored { h2 { "What it allows" } (in_words(&stored.rules)) } },
    })
}

/// Renders the permissions of each of several policies.
pub(super) fn all_in_words<'a>(state: &State, names: impl IntoIterator<Item = &'a String>) -> Markup {
    html! {
        h2 { "What it allows" }
        @for name in names {
            h3 { "Policy " (name) }
            @if let Some(stored) = state.acl_policy(name) { (in_words(&stored.rules)) } @else { p { "Nothing: it does not exist." } }
        }
    }
}

fn in_words(rules: &Rules) -> Markup {
    let line = |subject: &str, name: &str, capabilities: &[&str]| {
        let words = if capabilities.contains(&"deny") {
            "everything is denied".to_owned()
        } else {
            capabilities.join(", ")
        };
        html! { @if !words.is_empty() { dt { (subject) " " (name) } dd { (words.replace('-', " ")) } } }
    };
    let levels = [
        ("Clients", rules.node),
        ("Agents", rules.agent),
        ("Quotas", rules.quota),
        ("Plugins", rules.plugin),
    ];
    html! {
        dl {
            @for rule in &rules.namespaces {
                (line("Namespace", &rule.name, &rule.capabilities))
                @for path in rule.variables.iter().flatten() {
                    (line("Variables", &format!("{} in {}", path.path, rule.name), &path.capabilities))
                }
            }
            @for rule in &rules.node_pools { (line("Node pool", &rule.name, &rule.capabilities)) }
            @for rule in &rules.host_volumes { (line("Host volume", &rule.name, &rule.capabilities)) }
            @for (subject, level) in levels { (line(subject, "", &[level.as_str()])) }
            @if let Some(rule) = &rules.operator {
                (line("Cluster settings", "", &[rule.level.as_str()])) (line("Operator", "", &rule.capabilities))
            }
        }
    }
}
