//! The map: every client as a cell that shows how full it is, grouped by datacenter, pool, class or metadata.
//!
//! Limits: about [`CELLS`] cells; with more clients a cell stands for several that are alike. At most [`GROUPS`] groups.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use maud::{Markup, html};
use model::{JobKey, Node, NodeId};
use state::State;

use super::clients::Totals;
use crate::frame::{Section, page};
use crate::look::{Mark, encode, field, heading, many, natural, of_node, shape, table};
use crate::{Page, Question, Reader, Right};

const CELLS: usize = 1_000;
const GROUPS: usize = 100;
/// Up to this many clients are drawn as tiles with their names.
const NAMED: usize = 48;

/// One client on the map.
struct Place<'a> {
    node: &'a Arc<Node>,
    full: u64,
    allocs: u64,
    /// Whether it runs the job that is looked for.
    has: bool,
}

/// The map of all clients.
#[must_use]
pub fn topology(state: &State, reader: &Reader<'_>, question: &Question) -> Page {
    let (job, by) = (question.text("job"), question.text("by"));
    let with_job = running(state, reader, job);
    let mut groups: BTreeMap<&str, Vec<Place<'_>>> = BTreeMap::new();
    for node in state.nodes() {
        let totals = Totals::of(state, [node]);
        let full = match question.text("colour") {
            "cpu" => totals.cpu.percent(),
            "memory" => totals.memory.percent(),
            "disk" => totals.disk.percent(),
            _ => totals.cpu.percent().max(totals.memory.percent()),
        };
        let place = Place { node, full, allocs: totals.allocs, has: with_job.contains(&node.id) };
        groups.entry(group_of(node, by)).or_default().push(place);
    }
    let total = state.node_count();
    let each = total.div_ceil(CELLS).max(1);
    let main = html! {
        (heading("Map", html! { span .muted { (many(total as u64, "client")) } }, html! {}))
        (controls(state, question))
        @if !job.is_empty() { p { (job) " runs on " (many(with_job.len() as u64, "client")) ", framed below." } }
        (legend(each))
        @if total == 0 { p .none { "No client has joined." } }
        div .columns { @for (name, places) in groups.iter_mut().take(GROUPS) { (group(by, name, places, each, total <= NAMED)) } }
        @if groups.len() > GROUPS { p .muted { "Only the first " (GROUPS) " of " (groups.len()) " groups are shown." } }
        (table(&["Group", "#Clients", "#Unavailable", "#Allocations", "#CPU", "#Memory"], html! {
            @for (name, places) in groups.iter().take(GROUPS) {
                @let totals = Totals::of(state, places.iter().map(|place| place.node));
                tr {
                    td { a href=(list_address(by, name)) { (or_none(name)) } }
                    td .number { (places.len()) }
                    td .number { (places.iter().filter(|place| of_node(place.node).0 != Mark::Ok).count()) }
                    td .number { (totals.allocs) }
                    td .number { (totals.cpu.percent()) " %" } td .number { (totals.memory.percent()) " %" }
                }
            }
        }))
    };
    page(state, reader, Section::Map, "Map", &main)
}

fn controls(state: &State, question: &Question) -> Markup {
    let keys: BTreeSet<&str> = state.nodes().flat_map(|node| node.meta.keys()).map(|key| &**key).collect();
    let keys: Vec<_> =
        keys.into_iter().take(GROUPS).map(|key| (format!("meta.{key}"), format!("By meta.{key}"))).collect();
    let groupings = [("", "By datacenter"), ("pool", "By node pool"), ("class", "By class")];
    let groupings =
        groupings.into_iter().chain(keys.iter().map(|(value, text)| (value.as_str(), text.as_str())));
    let colours = [("", "CPU or memory"), ("cpu", "CPU"), ("memory", "Memory"), ("disk", "Disk")];
    html! {
        form #filter .filter data-input="filter" {
            (field::search("Show where a job runs", "job", question.text("job")))
            (field::choice("Group by", "by", question.text("by"), groupings))
            (field::choice("Colour by", "colour", question.text("colour"), colours))
        }
    }
}

fn group_of<'a>(node: &'a Node, by: &str) -> &'a str {
    match (by, by.strip_prefix("meta.")) {
        (_, Some(key)) => node.meta.get(key).map_or("", |value| value),
        ("pool", _) => &node.pool,
        ("class", _) => &node.class,
        _ => &node.datacenter,
    }
}

/// The list of a group's clients.
fn list_address(by: &str, name: &str) -> String {
    match (by, by.strip_prefix("meta.")) {
        (_, Some(key)) => format!("/ui/clients?meta={}", encode(&format!("{key}={name}"))),
        ("pool" | "class", _) => format!("/ui/clients?{by}={}", encode(name)),
        _ => format!("/ui/clients?datacenter={}", encode(name)),
    }
}

fn or_none(name: &str) -> &str {
    if name.is_empty() { "(none)" } else { name }
}

/// The clients that run a job of the namespaces that are shown.
fn running(state: &State, reader: &Reader<'_>, job: &str) -> BTreeSet<NodeId> {
    let (id, namespace) = job.rsplit_once('@').unwrap_or((job, ""));
    if id.is_empty() {
        return BTreeSet::new();
    }
    let wanted = |name: &str| if namespace.is_empty() { reader.shows(name) } else { name == namespace };
    let namespaces =
        state.namespaces().filter(|one| wanted(&one.name) && reader.may(Right::ReadJob(&one.name)));
    let keys = namespaces.map(|one| JobKey::new(one.name.as_str(), id));
    keys.flat_map(|key| {
        state
            .allocs_of_job(&key)
            .filter(|alloc| !alloc.is_terminal())
            .map(|alloc| alloc.node)
            .collect::<Vec<_>>()
    })
    .collect()
}

fn legend(each: usize) -> Markup {
    html! {
        p .legend {
            @for (level, words) in ["empty", "up to 25 %", "up to 50 %", "up to 75 %", "up to 90 %", "full"].iter().enumerate() {
                span { i class=(format!("cell l{level}")) aria-hidden="true" {} (words) }
            }
            span { (shape(Mark::Bad)) "down" } span { (shape(Mark::Wait)) "ineligible" } span {
                (shape(Mark::Busy)) "draining"
            }
            @if each > 1 { span { "each cell: " (each) " clients" } }
        }
    }
}

const fn level(full: u64) -> usize {
    match full {
        0 => 0,
        1..=25 => 1,
        26..=50 => 2,
        51..=75 => 3,
        76..=90 => 4,
        _ => 5,
    }
}

fn group(by: &str, name: &str, places: &mut [Place<'_>], each: usize, named: bool) -> Markup {
    if each == 1 {
        places.sort_by(|a, b| natural(&a.node.name, &b.node.name));
    } else {
        places.sort_by_key(|place| (of_node(place.node).0, std::cmp::Reverse(place.full), place.node.id));
    }
    let list = list_address(by, name);
    let alike = places.chunk_by(|one, next| of_node(one.node) == of_node(next.node));
    html! {
        section .map.named[named] {
            h2 { (or_none(name)) }
            @for some in alike.flat_map(|alike| alike.chunks(each)) { (cell(&list, some, named)) }
        }
    }
}

/// One client, or several that are alike. Small cells are skipped by the keyboard, which has the table.
fn cell(list: &str, group: &[Place<'_>], named: bool) -> Markup {
    let Some(first) = group.first() else { return html! {} };
    let (mark, word) = of_node(first.node);
    let full = group.iter().map(|place| place.full).sum::<u64>() / group.len() as u64;
    let has = if group.iter().any(|place| place.has) { " has" } else { "" };
    let (href, title) = if group.len() == 1 {
        let title =
            format!("{}: {word}, {full} % full, {}", first.node.name, many(first.allocs, "allocation"));
        (format!("/ui/clients/{}", first.node.id), title)
    } else {
        let title = format!("{} clients: {word}, {full} % full", group.len());
        (format!("{list}&status={word}"), title)
    };
    html! {
        a class=(format!("cell l{}{has}", level(full))) href=(href) title=(title) aria-label=(title) tabindex=[(!named).then_some(-1)] {
            @if named {
                b { (first.node.name) }
                span { @if mark != Mark::Ok { (mark.sign()) " " (word) ", " } (full) " %, " (many(first.allocs, "allocation")) }
            } @else if mark != Mark::Ok { (mark.sign()) }
        }
    }
}
