//! The map: every client as a cell that shows how full it is or why a job does not fit, grouped by datacenter, pool, class or metadata.
//!
//! Limits: about [`CELLS`] cells; with more clients a cell stands for several that are alike. At most [`GROUPS`] groups,
//! and as many reasons as there are [`LETTERS`].

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use api::words::device_reason;
use maud::{Markup, html};
use model::{JobKey, Node, NodeId, Share};
use scheduler::{DeviceSurvey, DeviceUse};
use state::State;

use super::reservations;
use crate::frame::{Section, page};
use crate::look::{Mark, encode, field, heading, many, natural, of_node, shape, status, table};
use crate::pages::clients::Totals;
use crate::pages::gpus;
use crate::{Page, Question, Reader, Right};

const CELLS: usize = 1_000;
const GROUPS: usize = 100;
/// Up to this many clients are drawn as tiles with their names.
const NAMED: usize = 250;
/// Beyond this many, the tiles are smaller.
const ROOMY: usize = 24;
/// The letters that distinguish reasons in addition to their colour.
const LETTERS: [&str; 8] = ["A", "B", "C", "D", "E", "F", "G", "H"];
const LEVELS: [&str; 6] = ["empty", "up to 25 %", "up to 50 %", "up to 75 %", "up to 90 %", "full"];
/// Positions in [`level_shades`] after the levels.
const STRANDED_SHADE: usize = LEVELS.len();
const NO_GPUS_SHADE: usize = LEVELS.len() + 1;

/// The reasons why clients would not take one more allocation of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reasons {
    /// The name of the group.
    pub group: String,
    /// Every client that the scheduler looks at, with its reason; none if it would take it.
    pub nodes: HashMap<NodeId, Option<String>>,
}

/// An entry of the legend: how cells look, and what that means.
struct Shade {
    class: String,
    sign: &'static str,
    words: String,
}

/// One client on the map.
struct NodeCell<'a> {
    node: &'a Arc<Node>,
    full: u64,
    /// Its entry of the legend.
    shade: usize,
    allocs: u64,
    gpus: DeviceUse,
    /// Whether it runs the job that is looked for.
    has: bool,
    /// Its reservations, if it is drawn as a tile.
    bars: Option<Markup>,
}

/// The job whose [`Reasons`] colour the map, if they are asked for and the reader may see them.
#[must_use]
pub fn mapped_job(
    state: &State,
    question: &Question,
    shown: &str,
    may: &dyn Fn(Right<'_>) -> bool,
) -> Option<JobKey> {
    if question.text("colour") != "reason" {
        return None;
    }
    jobs_named(state, question.text("job"), shown, may).into_iter().next()
}

/// The map of all clients.
#[must_use]
pub fn topology(state: &State, reader: &Reader<'_>, question: &Question, reasons: Option<&Reasons>) -> Page {
    let (job, by) = (question.text("job"), question.text("by"));
    let wanted = jobs_named(state, job, reader.namespace, reader.may);
    let with_job = running(state, &wanted);
    let common = reasons.map(most_common).unwrap_or_default();
    let shades = if reasons.is_some() { reason_shades(&common) } else { level_shades() };
    let (colour, survey) = (question.text("colour"), DeviceSurvey::new(state));
    let drawn_allocs = (state.node_count() <= NAMED).then(|| reservations::limit_per_client(state));
    let mut groups: BTreeMap<&str, Vec<NodeCell<'_>>> = BTreeMap::new();
    for node in state.nodes() {
        let totals = Totals::of(state, [node]);
        let gpus = survey.gpus(node);
        let full = match colour {
            "cpu" => totals.cpu.percent(),
            "memory" => totals.memory.percent(),
            "disk" => totals.disk.percent(),
            "gpu" => gpus::percent(gpus),
            _ => totals.cpu.percent().max(totals.memory.percent()).max(gpus::percent(gpus)),
        };
        let shade = match (reasons, colour) {
            (Some(reasons), _) => reason_shade(reasons.nodes.get(&node.id), &common),
            (None, "gpu") if gpus.stranded > Share::ZERO => STRANDED_SHADE,
            (None, "gpu") if gpus.total == Share::ZERO => NO_GPUS_SHADE,
            (None, _) => level(full),
        };
        let place = NodeCell {
            node,
            full,
            shade,
            allocs: totals.allocs,
            gpus,
            has: with_job.contains(&node.id),
            bars: drawn_allocs.map(|limit| reservations::bars(state, reader, node, &totals, &wanted, limit)),
        };
        groups.entry(group_of(node, by)).or_default().push(place);
    }
    let mut groups = Vec::from_iter(groups);
    groups.sort_by(|one, other| natural(one.0, other.0));
    let total = state.node_count();
    let each = total.div_ceil(CELLS).max(1);
    let main = html! {
        (heading("Map", html! { span .muted { (many(total as u64, "client")) } }, html! {}))
        (controls(state, question))
        @if !with_job.is_empty() { p { (job) " runs on " (many(with_job.len() as u64, "client")) ", framed below." } }
        @else if !job.is_empty() { p { (job) " does not run on any client." } }
        @if let Some(reasons) = reasons { p { "Would a client take one more allocation of group " (reasons.group) "?" } }
        @else if colour == "reason" { p { "Enter the id of a job to see why it does not fit." } }
        (legend(&shades, &groups, each))
        @if total == 0 { p .none { "No client has joined." } }
        div .columns[total > NAMED].dense[total > ROOMY] { @for (name, places) in groups.iter_mut().take(GROUPS) { (group(by, name, places, &shades, each, total <= NAMED)) } }
        @if groups.len() > GROUPS { p .muted { "Only the first " (GROUPS) " of " (groups.len()) " groups are shown." } }
        (totals_table(state, by, &groups[..groups.len().min(GROUPS)]))
    };
    page(state, reader, Section::Map, "Map", &main)
}

/// The figures of each group. As in the overview, GPUs count only on clients that take allocations.
fn totals_table(state: &State, by: &str, groups: &[(&str, Vec<NodeCell<'_>>)]) -> Markup {
    let is_ready = |place: &NodeCell<'_>| of_node(place.node).0 == Mark::Ok;
    let all_gpus: DeviceUse = groups.iter().flat_map(|(_, places)| places).map(|place| place.gpus).sum();
    let has_gpus = all_gpus.total > Share::ZERO;

    let mut heads = vec!["Group", "#Clients", "#Unavailable", "#Allocations", "#CPU", "#Memory"];
    if has_gpus {
        heads.extend(["#GPUs used", "#Free", "#Stranded"]);
    }

    html! {
        (table(&heads, html! {
            @for (name, places) in groups {
                @let totals = Totals::of(state, places.iter().map(|place| place.node));
                @let gpus = places.iter().filter(|place| is_ready(place)).map(|place| place.gpus).sum::<DeviceUse>();
                tr {
                    td { a href=(list_address(by, name)) { (or_none(name)) } }
                    td .number { (places.len()) }
                    td .number { (places.iter().filter(|place| !is_ready(place)).count()) }
                    td .number { (totals.allocs) }
                    td .number { (totals.cpu.percent()) " %" } td .number { (totals.memory.percent()) " %" }
                    @if has_gpus { @for amount in [gpus.used, gpus.free, gpus.stranded] { td .number { (amount.to_string()) } } }
                }
            }
        }))
        @if all_gpus.stranded > Share::ZERO { p .muted { (gpus::stranded_note()) } }
    }
}

fn controls(state: &State, question: &Question) -> Markup {
    let mut keys = varying_keys(state);
    keys.retain(|key| !key.starts_with("connect."));
    keys.extend(question.text("by").strip_prefix("meta."));
    let keys: Vec<_> =
        keys.into_iter().take(GROUPS).map(|key| (format!("meta.{key}"), format!("By meta.{key}"))).collect();
    let groupings = [("", "By datacenter"), ("pool", "By node pool"), ("class", "By class")];
    let groupings =
        groupings.into_iter().chain(keys.iter().map(|(value, text)| (value.as_str(), text.as_str())));
    let colours = [
        ("", "CPU, memory or GPUs"),
        ("cpu", "CPU"),
        ("memory", "Memory"),
        ("disk", "Disk"),
        ("gpu", "GPUs"),
        ("reason", "Why the job does not fit"),
    ];
    html! {
        form #filter .filter data-input="filter" {
            (field::search("Show where a job runs", "job", question.text("job")))
            (field::choice("Group by", "by", question.text("by"), groupings))
            (field::choice("Colour by", "colour", question.text("colour"), colours))
        }
    }
}

/// The keys of metadata that make groups: those that some clients lack, or that have several values.
fn varying_keys(state: &State) -> BTreeSet<&str> {
    let mut agreeing: BTreeMap<&str, (&str, usize)> = BTreeMap::new();
    for (key, value) in state.nodes().flat_map(|node| node.meta.iter()) {
        let (first, count) = agreeing.entry(key).or_insert((value, 0));
        *count += usize::from(*first == &**value);
    }
    agreeing.into_iter().filter(|(_, (_, count))| *count < state.node_count()).map(|(key, _)| key).collect()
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

/// The jobs that `id` or `id@namespace` means; `shown` is the namespace that lists are about.
fn jobs_named(state: &State, job: &str, shown: &str, may: &dyn Fn(Right<'_>) -> bool) -> Vec<JobKey> {
    let (id, namespace) = job.rsplit_once('@').unwrap_or((job, shown));
    let wanted = |name: &str| (namespace == "*" || name == namespace) && may(Right::ReadJob(name));
    let keys =
        state.namespaces().filter(|one| wanted(&one.name)).map(|one| JobKey::new(one.name.as_str(), id));
    keys.filter(|key| state.job(key).is_some()).collect()
}

/// The clients that run one of some jobs.
fn running(state: &State, jobs: &[JobKey]) -> HashSet<NodeId> {
    let allocs = jobs.iter().flat_map(|key| state.allocs_of_job(key));
    allocs.filter(|alloc| !alloc.is_terminal()).map(|alloc| alloc.node).collect()
}

/// The reasons that get a letter, that of most clients first.
fn most_common(reasons: &Reasons) -> Vec<&str> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for reason in reasons.nodes.values().flatten() {
        *counts.entry(reason.trim()).or_default() += 1;
    }
    let mut counts: Vec<_> = counts.into_iter().collect();
    counts.sort_by_key(|(_, count)| Reverse(*count));
    counts.into_iter().take(LETTERS.len()).map(|(reason, _)| reason).collect()
}

fn level_shades() -> Vec<Shade> {
    let levels = LEVELS.into_iter().enumerate();
    let levels = levels.map(|(at, words)| (format!("l{at}"), "", words));
    let of_gpus = [("r2".to_owned(), "S", "stranded GPUs"), ("absent".to_owned(), "–", "no GPUs")];
    levels.chain(of_gpus).map(|(class, sign, words)| Shade { class, sign, words: words.to_owned() }).collect()
}

fn reason_shades(common: &[&str]) -> Vec<Shade> {
    let shade = |class: &str, sign: &'static str, words: &str| Shade {
        class: class.to_owned(),
        sign,
        words: words.to_owned(),
    };
    let mut shades = vec![shade("fits", "", "fits")];
    for (at, reason) in common.iter().enumerate() {
        shades.push(shade(&format!("r{}", at % 3), LETTERS[at], device_reason(reason).unwrap_or(reason)));
    }
    shades.push(shade("l0", "?", "another reason"));
    shades.push(shade("l0", "–", "not ready, or not in its pool and datacenters"));
    shades
}

/// The position in [`reason_shades`] of what the scheduler says of a client.
fn reason_shade(said: Option<&Option<String>>, common: &[&str]) -> usize {
    match said {
        Some(None) => 0,
        Some(Some(reason)) => 1 + common.iter().position(|one| *one == reason.trim()).unwrap_or(common.len()),
        None => 2 + common.len(),
    }
}

/// The shades that are on the map, each with the number of its clients.
fn legend(shades: &[Shade], groups: &[(&str, Vec<NodeCell<'_>>)], each: usize) -> Markup {
    let mut counts = vec![0_u64; shades.len()];
    for place in groups.iter().flat_map(|(_, places)| places) {
        counts[place.shade] += 1;
    }
    let used = shades.iter().zip(counts).filter(|(_, count)| *count > 0);
    html! {
        p .legend {
            @for (shade, count) in used {
                span { i class={ "cell " (shade.class) } aria-hidden="true" { (shade.sign) } (shade.words) ": " (count) }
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

fn group(
    by: &str,
    name: &str,
    places: &mut [NodeCell<'_>],
    shades: &[Shade],
    each: usize,
    named: bool,
) -> Markup {
    let kind = |place: &NodeCell<'_>| (of_node(place.node), Reverse(place.shade), place.has);
    if each == 1 {
        places.sort_by(|a, b| natural(&a.node.name, &b.node.name));
    } else {
        places.sort_by_cached_key(kind);
    }
    let list = list_address(by, name);
    let runs = places.chunk_by(|one, next| kind(one) == kind(next));
    html! {
        section .map.named[named].runs[each > 1] {
            h2 { (or_none(name)) }
            @if each == 1 { @for place in places.iter() { (cell(place, &shades[place.shade])) } }
            @else { @for alike in runs { (run(&list, alike, &shades[alike[0].shade], each)) } }
        }
    }
}

/// The class of a cell, and what is written in it.
fn look(place: &NodeCell<'_>, shade: &Shade) -> (String, &'static str) {
    let mark = of_node(place.node).0;
    let class = format!("{}{}", shade.class, if place.has { " has" } else { "" });
    (class, if mark == Mark::Ok { shade.sign } else { mark.sign() })
}

/// One client, as a tile or a small cell. Cells are skipped by the keyboard, which has the table.
fn cell(place: &NodeCell<'_>, shade: &Shade) -> Markup {
    let ((mark, word), (class, sign)) = (of_node(place.node), look(place, shade));
    let (address, allocs) = (format!("/ui/clients/{}", place.node.id), many(place.allocs, "allocation"));
    let reason = if shade.sign.is_empty() { String::new() } else { format!("; {}", shade.words) };
    let gpus = gpus::in_words(place.gpus).map(|usage| format!("GPUs: {usage}"));
    let mut title = format!("{}: {word}, {} % full, {allocs}{reason}", place.node.name, place.full);
    title.extend(gpus.iter().map(|gpus| format!(". {gpus}")));

    html! {
        @if let Some(bars) = &place.bars {
            div .tile.has[place.has] {
                p {
                    i .cell.(shade.class) title=(title) aria-hidden="true" { (shade.sign) }
                    a href=(address) { b { (place.node.name) } }
                    @if mark != Mark::Ok { (status(mark, word)) }
                    span .muted { (allocs) (reason) }
                }
                (bars)
                @if let Some(gpus) = &gpus { p .muted { (gpus) } }
            }
        } @else {
            // A link without text is named by its title.
            a class={ "cell " (class) } href=(address) title=(title) aria-label=[(!sign.is_empty()).then_some(&title)] tabindex="-1" { (sign) }
        }
    }
}

/// Clients that are alike, as one link with a cell for `each` of them.
///
/// A cell is a character over a tiled background, since a thousand elements take several frames to redraw. Only a mark of
/// status needs an element, which gives it the width that the font may not.
fn run(list: &str, alike: &[NodeCell<'_>], shade: &Shade, each: usize) -> Markup {
    let ((mark, word), (class, sign)) = (of_node(alike[0].node), look(&alike[0], shade));
    let (sign, cells) = (if sign.is_empty() { "\u{a0}" } else { sign }, alike.len().div_ceil(each));
    let title = format!("{}: {word}, {}", many(alike.len() as u64, "client"), shade.words);
    html! {
        a class={ "run " (class) } href={ (list) "&status=" (word) } title=(title) aria-label=(title) tabindex="-1" {
            @if mark == Mark::Ok { (sign.repeat(cells)) } @else { @for _ in 0..cells { i { (sign) } } }
        }
    }
}
