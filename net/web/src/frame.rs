//! The frame of every page: title, navigation and account.
//!
//! Limits: at most [`NAMESPACES`] namespaces are offered; others are reached by the address.

use maud::{Markup, html};
use state::State;

use crate::look::external_link;
use crate::{Account, Reader, Right};

/// Namespaces that are offered.
const NAMESPACES: usize = 200;

/// A finished page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page {
    /// The window title.
    pub title: String,
    /// The HTML of all that is to be seen.
    pub html: String,
}

/// The parts of the interface that the navigation leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Section {
    Overview,
    Jobs,
    Queue,
    Services,
    Variables,
    Storage,
    Clients,
    Servers,
    Map,
    WhatIf,
    Activity,
    Evaluations,
    Quotas,
    Administration,
    None,
}

/// Puts the frame around a page.
pub(crate) fn page(state: &State, reader: &Reader<'_>, section: Section, title: &str, main: &Markup) -> Page {
    let label = |key: &str| reader.settings["Label"][key].as_str().filter(|text| !text.is_empty());
    let html = html! {
        button .skip type="button" data-click="skip" { "Skip to content" }
        header #top {
            button #menu type="button" popovertarget="sections" aria-label="Menu" { "☰" }
            a .brand href="/ui/" { "nomadctl" }
            @if let Some(text) = label("Text") {
                b .label data-widget="label" data-ground=[label("BackgroundColor")] data-ink=[label("TextColor")] { (text) }
            }
            (place(state, reader))
            button #jump type="button" data-click="palette" { "Jump to …" kbd { "Ctrl K" } }
            (account(reader))
        }
        nav #sections popover aria-label="Sections" { (sections(state, reader, section)) }
        main #main tabindex="-1" data-region=(reader.region) { (main) }
    };
    Page { title: format!("{title} – nomadctl"), html: html.into_string() }
}

fn sections(state: &State, reader: &Reader<'_>, current: Section) -> Markup {
    let link = |section: Section, path: &str, name: &str| {
        html! { a href={ "/ui/" (path) } aria-current=[(section == current).then_some("page")] { (name) } }
    };
    let has_quotas = reader.may(Right::ReadQuotas)
        || state
            .namespaces()
            .any(|namespace| !namespace.quota.is_empty() && reader.may(Right::SeeNamespace(&namespace.name)));
    let can = |capability| state.namespaces().any(|one| reader.can(capability, &one.name));
    html! {
        div {
            (link(Section::Overview, "", "Overview"))
            (link(Section::Jobs, "jobs", "Jobs"))
            @if can("read-job") {
                (link(Section::Queue, "queue", "Queue"))
                (link(Section::Services, "services", "Services"))
            }
            (link(Section::Variables, "variables", "Variables"))
            @if can("host-volume-read") || can("csi-list-volume") { (link(Section::Storage, "storage", "Storage")) }
        }
        div role="group" aria-label="Cluster" {
            @if reader.may(Right::ReadNodes) {
                (link(Section::Clients, "clients", "Clients"))
                (link(Section::Map, "topology", "Map"))
                (link(Section::Servers, "servers", "Servers"))
            }
            @if reader.may(Right::Simulate) { (link(Section::WhatIf, "whatif", "What if")) }
        }
        div role="group" aria-label="Operations" {
            @if can("read-job") {
                (link(Section::Activity, "activity", "Activity"))
                (link(Section::Evaluations, "evaluations", "Evaluations"))
            }
            @if has_quotas { (link(Section::Quotas, "quotas", "Quotas")) }
            @if reader.may(Right::Manage) { (link(Section::Administration, "administration", "Administration")) }
        }
        div {
            @for name in ["Consul", "Vault"] {
                @if let Some(link) = reader.settings[name]["BaseUIURL"].as_str().and_then(|url| external_link(url, name)) { (link) }
            }
            button type="button" data-click="settings" { "Settings" }
        }
    }
}

/// The region and the namespace, each with the others to choose.
fn place(state: &State, reader: &Reader<'_>) -> Markup {
    let names = state.namespaces().map(|one| one.name.as_str());
    let seen: Vec<&str> =
        names.filter(|name| reader.may(Right::SeeNamespace(name))).take(NAMESPACES).collect();
    html! {
        div .place data-input="switchPlace" {
            @if reader.regions.len() > 1 {
                select name="region" aria-label="Region" {
                    @for region in reader.regions { option value=(region) selected[*region == reader.region] { (region) } }
                }
            } @else { span title="Region" { (reader.region) } }
            @if seen.len() > 1 {
                select name="namespace" aria-label="Namespace" {
                    option value="*" selected[reader.namespace == "*"] { "all namespaces" }
                    @for name in seen { option value=(name) selected[name == reader.namespace] { (name) } }
                }
            }
        }
    }
}

fn account(reader: &Reader<'_>) -> Markup {
    html! {
        div .account {
            span #live data-widget="" {}
            @match reader.account {
                Account::Open => {}
                Account::Anonymous => { a href="/ui/settings/tokens" { "Sign in" } }
                Account::Token(_) => {
                    // The script fills in the token's name, so that readers with the same rights get the same page.
                    a href="/ui/settings/tokens" { span #holder data-widget="" { "Your token" } }
                    button type="button" data-click="signOut" { "Sign out" }
                }
            }
        }
    }
}
