//! Storage: CSI volumes, host volumes and CSI plugins, with their health and the allocations that use them.

use std::collections::{BTreeMap, HashMap};

use api::words::ibytes;
use maud::{Markup, Render, html};
use model::{CsiNodePlugin, Node, NodeStatus};
use state::State;

use super::Missing;
use crate::frame::{Section, page};
use crate::look::{
    List, Mark, Of, alloc_table, breadcrumb, encode, heading, newest_first, node_link, split_namespace,
    status, tabs,
};
use crate::{Page, Question, Reader, Right};

/// The nodes that have each plugin.
type Plugins<'a> = BTreeMap<&'a str, Vec<(&'a Node, &'a CsiNodePlugin)>>;

/// A volume of any kind.
struct Volume<'a> {
    kind: &'static str,
    id: &'a str,
    name: &'a str,
    namespace: &'a str,
    plugin: &'a str,
    node: Option<&'a Node>,
    bytes: i64,
    health: (Mark, &'a str),
}

/// The page that the path names: `volumes`, `volumes/KIND/ID@NAMESPACE`, `plugins` or `plugins/ID`.
///
/// # Errors
/// There is no such volume or plugin that the reader may see.
pub fn storage(state: &State, reader: &Reader<'_>, question: &Question) -> Result<Page, Missing> {
    let mut plugins = Plugins::new();
    for node in state.nodes() {
        node.csi_plugins.iter().for_each(|(id, plugin)| plugins.entry(id).or_default().push((node, plugin)));
    }
    let (tab, name) = question.view().split_once('/').unwrap_or((question.view(), ""));
    let sees_plugins = reader.may(Right::ReadPlugins);
    let all = [("volumes", "Volumes", tab != "plugins"), ("plugins", "CSI plugins", tab == "plugins")];
    let head = html! {
        (heading("Storage", html! {}, html! {}))
        @if sees_plugins { (tabs("Storage", all.map(|(path, name, current)| (format!("/ui/storage/{path}"), name, current)))) }
    };
    let main = match (tab, name) {
        ("" | "volumes", "") => {
            html! { (head) (volume_list(reader, question, &volumes(state, reader, &plugins))) }
        }
        ("volumes", name) => {
            let named = split_namespace(name.trim_start_matches("csi/").trim_start_matches("dynamic/"));
            let found =
                volumes(state, reader, &plugins).into_iter().find(|one| (one.id, one.namespace) == named);
            volume(state, reader, question, &found.ok_or(Missing("volume"))?)
        }
        ("plugins", "") if sees_plugins => html! { (head) (plugin_list(question, &plugins)) },
        ("plugins", id) if sees_plugins => {
            plugin(reader, question, id, plugins.get(id).ok_or(Missing("plugin"))?)
        }
        _ => return Err(Missing("page")),
    };
    Ok(page(state, reader, Section::Storage, "Storage", &main))
}

fn health(nodes: &[(&Node, &CsiNodePlugin)]) -> (Mark, &'static str) {
    match nodes.iter().filter(|(node, plugin)| plugin.healthy && node.status == NodeStatus::Ready).count() {
        0 => (Mark::Bad, "unavailable"),
        healthy if healthy < nodes.len() => (Mark::Wait, "degraded"),
        _ => (Mark::Ok, "ready"),
    }
}

fn volumes<'a>(state: &'a State, reader: &Reader<'_>, plugins: &Plugins<'_>) -> Vec<Volume<'a>> {
    let may = |capability, namespace: &str| reader.shows(namespace) && reader.can(capability, namespace);
    let healths: HashMap<&str, _> = plugins.iter().map(|(id, nodes)| (*id, health(nodes))).collect();
    let csi = state.csi().volumes().filter(|one| may("csi-list-volume", &one.namespace)).map(|one| Volume {
        kind: "csi",
        id: &one.id,
        name: &one.id,
        namespace: &one.namespace,
        plugin: &one.plugin_id,
        node: None,
        bytes: one.capacity,
        health: healths.get(one.plugin_id.as_str()).copied().unwrap_or(health(&[])),
    });
    let dynamic = state.volumes().filter(|one| may("host-volume-read", &one.namespace)).map(|one| Volume {
        kind: "dynamic",
        id: &one.id,
        name: &one.name,
        namespace: &one.namespace,
        plugin: &one.plugin_id,
        node: one.node_id.parse().ok().and_then(|id| state.node(id)).map(|node| &**node),
        bytes: one.capacity_bytes,
        health: (if one.state == "ready" { Mark::Ok } else { Mark::Wait }, &one.state),
    });
    let mut all: Vec<Volume<'a>> = csi.chain(dynamic).collect();
    for node in state.nodes().filter(|_| reader.may(Right::ReadNodes)) {
        let health = if node.status == NodeStatus::Ready { (Mark::Ok, "ready") } else { health(&[]) };
        for (name, _) in node.host_volumes.iter().filter(|(_, volume)| volume.id.is_empty()) {
            all.push(Volume {
                kind: "static",
                id: name,
                name,
                namespace: "",
                plugin: "",
                node: Some(node),
                bytes: 0,
                health,
            });
        }
    }
    all
}

impl Volume<'_> {
    fn page(&self) -> String {
        match self.node.filter(|_| self.kind == "static") {
            Some(node) => format!("/ui/clients/{}", node.id),
            None => {
                format!("/ui/storage/volumes/{}/{}@{}", self.kind, encode(self.id), encode(self.namespace))
            }
        }
    }

    fn size(&self) -> Markup {
        html! { @if self.bytes > 0 { (ibytes(self.bytes.unsigned_abs())) } @else { "–" } }
    }

    fn client(&self, reader: &Reader<'_>) -> Markup {
        html! { @if let Some(node) = self.node { (node_link(node.id, &node.name, reader.may(Right::ReadNodes))) } @else { "–" } }
    }
}

fn volume_list(reader: &Reader<'_>, question: &Question, volumes: &[Volume<'_>]) -> Markup {
    List::new(question, "volumes", volumes, |one| one.page() + one.id)
        .status(|one| one.health)
        .column("Volume", |one| one.name, |one| html! { a href=(one.page()) { (one.name) } })
        .text("Type", |one| one.kind)
        .menu()
        .text("Namespace", |one| one.namespace)
        .minor()
        .text("Plugin", |one| one.plugin)
        .menu()
        .minor()
        .column("Client", |one| one.node.map_or("", |node| &node.name), |one| one.client(reader))
        .minor()
        .ranked("Capacity", |one| one.bytes, Volume::size)
        .minor()
        .render()
}

fn volume(state: &State, reader: &Reader<'_>, question: &Question, volume: &Volume<'_>) -> Markup {
    let csi = state.csi().volume(volume.namespace, volume.id).into_iter();
    let claims = csi.flat_map(|one| state.csi().uses_of(one)).filter_map(|(id, _)| state.alloc(id));
    let mounts = volume.node.into_iter().flat_map(|node| state.allocs_on_node(node.id)).filter(|alloc| {
        let mut requests = alloc.task_group().into_iter().flat_map(|group| group.volumes.values());
        requests
            .any(|one| one.source == volume.name || format!("{}[{}]", one.source, alloc.index) == volume.name)
    });
    let allocs =
        newest_first(claims.chain(mounts).filter(|alloc| reader.may(Right::ReadJob(&alloc.job.namespace))));
    html! {
        (breadcrumb("/ui/storage", "Storage"))
        (heading(volume.name, status(volume.health.0, volume.health.1), html! {}))
        dl {
            dt { "ID" } dd .id { (volume.id) }
            dt { "Type" } dd { (volume.kind) }
            dt { "Namespace" } dd { (volume.namespace) }
            dt { "Plugin" } dd { (volume.plugin) }
            dt { "Client" } dd { (volume.client(reader)) }
            dt { "Capacity" } dd { (volume.size()) }
        }
        h2 { "Allocations" }
        (alloc_table(state, reader, question, Of::Other, &allocs))
    }
}

fn plugin_list(question: &Question, plugins: &Plugins<'_>) -> Markup {
    let rows: Vec<_> = plugins.iter().map(|(id, nodes)| (*id, nodes)).collect();
    List::new(question, "CSI plugins", &rows, |row| row.0.to_owned())
        .status(|row| health(row.1))
        .column(
            "Plugin",
            |row| row.0,
            |row| html! { a href={ "/ui/storage/plugins/" (encode(row.0)) } { (row.0) } },
        )
        .text("Provider", |row| row.1.first().map_or("", |(_, plugin)| &plugin.provider))
        .number("Clients", |row| row.1.len())
        .render()
}

fn plugin(reader: &Reader<'_>, question: &Question, id: &str, nodes: &[(&Node, &CsiNodePlugin)]) -> Markup {
    let list = List::new(question, "clients", nodes, |row| row.0.id.to_string())
        .status(|row| health(&[*row]))
        .column(
            "Client",
            |row| &*row.0.name,
            |row| node_link(row.0.id, &row.0.name, reader.may(Right::ReadNodes)),
        )
        .text("Provider", |row| &row.1.provider)
        .text("Version", |row| &row.1.version);
    let (mark, word) = health(nodes);
    html! { (breadcrumb("/ui/storage/plugins", "CSI plugins")) (heading(id, status(mark, word), html! {})) (list) }
}
