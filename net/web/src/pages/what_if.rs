//! Simulations: what would move and what would find no room if clients or counts changed. The question is the address.

use api::request::{WhatIfAdd, WhatIfNodes, WhatIfRequest, WhatIfScale};
use api::view::{AmountView, MoveView, NamedNode, UnplacedView, WhatIfView};
use api::words;
use maud::{Markup, Render, html};
use model::{JobKey, NodeId};
use serde_json::json;
use state::State;

use super::client::drain;
use crate::frame::{Section, page};
use crate::look::{
    List, Mark, field, fill, heading, job_link, many, shape, split_namespace, table, tabs, with_clients,
};
use crate::{Page, Question, Reader, Right};

const KINDS: [(&str, &str); 4] =
    [("drain", "Drain clients"), ("lose", "Lose clients"), ("add", "Add clients"), ("scale", "Scale a job")];
/// Groups without room that are explained.
const MAX_UNPLACED: usize = 20;
/// Clients that one button drains; the page holds their ids.
const MAX_DRAINED: usize = 1_000;

fn kind(question: &Question) -> &'static str {
    KINDS.into_iter().map(|(kind, _)| kind).find(|kind| *kind == question.text("ask")).unwrap_or("drain")
}

/// The body for `/v1/whatif` that the address means, with its namespace; none while the form is incomplete.
#[must_use]
pub fn hypothesis(question: &Question) -> Option<(WhatIfRequest, &str)> {
    let given = |name: &str| Some(question.text(name).trim()).filter(|text| !text.is_empty());
    let count = || given("count")?.parse::<i64>().ok();
    let (job, namespace) = split_namespace(question.text("job"));
    let mut body = WhatIfRequest::default();
    match kind(question) {
        "add" => body.add = Some(WhatIfAdd { count: count()?, like: given("like")?.to_owned() }),
        "scale" => {
            let group = question.text("group").to_owned();
            body.scale = Some(WhatIfScale { job_id: job.to_owned(), group, count: Some(count()?) });
        }
        "lose" => body.lose = Some(selector(given("lose")?)),
        _ => body.drain = Some(selector(given("drain")?)),
    }
    Some((body, namespace))
}

/// Reads names of clients and `key=value` terms.
fn selector(text: &str) -> WhatIfNodes {
    let mut selector = WhatIfNodes::default();
    for term in text.split([',', ' ']).filter(|term| !term.is_empty()) {
        match term.split_once('=') {
            None => selector.nodes.push(term.into()),
            Some(("datacenter", value)) => selector.datacenter = value.into(),
            Some(("pool", value)) => selector.node_pool = value.into(),
            Some(("class", value)) => selector.node_class = value.into(),
            Some((key, value)) => {
                selector.meta.insert(key.trim_start_matches("meta.").into(), value.into());
            }
        }
    }
    selector
}

/// The name of the client that an id means, if a selector would find only that client by it; otherwise the text itself.
fn readable<'a>(state: &'a State, text: &'a str) -> &'a str {
    let Some(node) = text.parse::<NodeId>().ok().and_then(|id| state.node(id)) else { return text };
    let is_term = !node.name.is_empty() && !node.name.contains([',', ' ', '=']);
    let is_unique = state.nodes().filter(|other| other.name == node.name).count() == 1;
    if is_term && is_unique { &node.name } else { text }
}

/// The form, and the answer to its [`hypothesis`] or the reason why there is none. `drained` are the clients of a drain.
#[must_use]
pub fn what_if(
    state: &State,
    reader: &Reader<'_>,
    question: &Question,
    answer: Option<Result<WhatIfView, String>>,
    drained: &[NodeId],
) -> Page {
    let kind = kind(question);
    let text = |label: &str, name: &str| field::required(label, name, readable(state, question.text(name)));
    let count = field::count("Count", "count", question.text("count").parse().unwrap_or(1));
    let kinds = KINDS.map(|(one, name)| (format!("?ask={one}"), name, one == kind));
    let run =
        reader.can_somewhere(state, "submit-job").then(|| ("/ui/jobs/run".to_owned(), "Plan a job", false));
    let main = html! {
        (heading("What if", html! { span .muted { "A simulation on a copy of the state. It changes nothing." } }, html! {}))
        (tabs("Questions", kinds.into_iter().chain(run)))
        form .fields.row id={ "ask-" (kind) } data-submit="filter" {
            @match kind {
                "add" => { (count) (text("Like this client", "like")) }
                "scale" => { (text("Job, or job@namespace", "job")) (field::optional("Group", "group", question.text("group"))) (count) }
                _ => { (text("Client names, or datacenter=…, pool=…, class=…, meta.rack=…", kind)) }
            }
            button .primary { "Simulate" }
        }
        @match &answer {
            None => {}
            Some(Err(error)) => { p .excerpt.error { (error) } }
            Some(Ok(view)) => {
                div .excerpt { (outcome(view)) }
                (drain_button(reader, drained))
                @if !view.moves.is_empty() { h2 { "Allocations" } (moves(question, &view.moves)) }
                @if view.moves.iter().any(|placement| placement.tied) { p .muted { (with_clients(words::TIE_NOTE)) "." } }
            }
        }
    };
    page(state, reader, Section::WhatIf, "What if", &main)
}

/// Does what was simulated.
fn drain_button(reader: &Reader<'_>, nodes: &[NodeId]) -> Markup {
    if !reader.may(Right::WriteNodes) || !(1..=MAX_DRAINED).contains(&nodes.len()) {
        return html! {};
    }
    let ids: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    let clients = many(ids.len() as u64, "client");
    let action = drain(reader, "", &clients)
        .label(format!("Drain {clients}"))
        .preview(false, "")
        .body(json!({ "Nodes": ids }))
        .procedure("drainAll")
        .then("/ui/clients");
    html! { div .actions.spaced { (action) } }
}

fn outcome(view: &WhatIfView) -> Markup {
    let fits = view.unplaced.iter().all(|group| group.dependency().is_some());
    let mark = if fits { Mark::Ok } else { Mark::Wait };
    let row = |name: &str, before: &AmountView, after: &AmountView| {
        html! { tr { td { (name) } td { (fill(before.used, before.has)) } td { (fill(after.used, after.has)) } } }
    };
    let (before, after) = (&view.before, &view.after);
    html! {
        section class={ "card " (mark.name()) } {
            h2 { (shape(mark)) @if fits { "There is enough capacity" } @else { "There is not enough capacity" } }
            p .text { (with_clients(&words::what_if_summary(view))) }
            @for group in view.unplaced.iter().take(MAX_UNPLACED) { (unplaced(group)) }
            @if !view.awaits_promotion.is_empty() { p { "Waiting for promotion: " (view.awaits_promotion.join(", ")) } }
        }
        (table(&["Reserved", "Before", "After"], html! {
            (row("CPU", &before.cpu, &after.cpu)) (row("Memory", &before.memory, &after.memory)) (row("Disk", &before.disk, &after.disk))
            @if before.gpus.total + after.gpus.total > 0.0 {
                tr { td { "GPUs used" } td { (before.gpus.used.to_string()) } td { (after.gpus.used.to_string()) } }
                tr { td { "GPUs free" } td { (before.gpus.free.to_string()) } td { (after.gpus.free.to_string()) } }
                tr { td { "Free but stranded" } td { (before.gpus.stranded.to_string()) } td { (after.gpus.stranded.to_string()) } }
            }
            tr { td { "Ready clients" } td { (before.nodes_ready) } td { (after.nodes_ready) } }
        }))
    }
}

fn unplaced(group: &UnplacedView) -> Markup {
    html! {
        p {
            (job_link(&JobKey::new(group.namespace.as_str(), group.job_id.as_str()), &group.job_id)) " › " (group.task_group) ": "
            (group.queued) " would wait"
            @if let Some(dependency) = group.dependency() {
                span .why { (dependency.description) }
            } @else if let Some(reason) = group.why.as_ref().and_then(|why| words::main_reason(&why.metric)) {
                span .why { (with_clients(&reason)) }
            }
        }
    }
}

fn moves(question: &Question, moves: &[MoveView]) -> Markup {
    fn name(node: Option<&NamedNode>) -> &str {
        node.map_or("–", |node| &node.name)
    }
    let job =
        |one: &MoveView| job_link(&JobKey::new(one.namespace.as_str(), one.job_id.as_str()), &one.job_id);
    let id = |one: &MoveView| {
        format!("{}-{}-{}-{}-{}", one.alloc_id, one.job_id, one.task_group, one.index, name(one.to.as_ref()))
    };
    List::new(question, "allocations", moves, id)
        .column("Job", |one| &one.job_id, job)
        .column(
            "Group",
            |one| &one.task_group,
            |one| html! { (one.task_group) "[" (one.index) "]" @if one.preempted { ", preempted" } },
        )
        .text("From", |one| name(one.from.as_ref()))
        .column(
            "To",
            |placement| name(placement.to.as_ref()),
            |placement| html! { (name(placement.to.as_ref())) @if placement.tied { " (tie)" } },
        )
        .render()
}
