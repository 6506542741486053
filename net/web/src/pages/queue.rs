//! The queue: the jobs that wait in their order, the room that is held, and the fair shares of namespaces.

use control::queue::{Awaited, Waiting, dependents, queues, shares};
use maud::{Markup, html};
use model::{Hold, QuotaHold, Timestamp};
use state::State;

use crate::frame::{Section, page};
use crate::look::{List, heading, job_link, many, node_link, table, when, with_clients};
use crate::why::reason_for_waiting;
use crate::{Page, Question, Reader, Right};

/// The clients of a hold that are listed.
const MAX_NODES: usize = 20;
/// The jobs that are listed as waiting for a dependency.
const MAX_DEPENDENTS: usize = 100;

struct Row<'a> {
    position: usize,
    awaited: Awaited<'a>,
    waiting: Waiting<'a>,
}

/// The queue. Positions count the jobs of all namespaces, also those that the reader may not see.
#[must_use]
pub fn queue(state: &State, reader: &Reader<'_>, question: &Question) -> Page {
    let numbered = queues(state, reader.now).into_iter().flat_map(|(awaited, queue)| {
        (1..).zip(queue).map(move |(position, waiting)| Row { position, awaited, waiting })
    });
    let rows: Vec<Row<'_>> = numbered.filter(|row| reader.shows_jobs(&row.waiting.job.namespace)).collect();

    let list = List::new(question, "waiting jobs", &rows, |row| row.waiting.eval.job.to_string())
        .number("Position", |row| row.position)
        .column("Job", |row| &row.waiting.job.id, job_cell)
        .text("Namespace", |row| &row.waiting.job.namespace)
        .only_if(reader.spans_namespaces(state))
        .number("Priority", |row| row.waiting.precedence.priority.0)
        .minor()
        .time("Since", |row| row.waiting.eval.create_time)
        .column("Waits for", |row| row.awaited.describe(state), |row| html! { (row.awaited.describe(state)) })
        .minor();

    let order = if state.config.queue().fair_share {
        "By priority, then fair share, then age"
    } else {
        "By priority, then age"
    };
    let main = html! {
        (heading("Queue", html! { span .muted { (order) } }, html! {}))
        @for Row { waiting, .. } in &rows {
            @if let Some(hold) = waiting.hold { (hold_card(state, reader, waiting, hold)) }
            @else if let Some(hold) = waiting.quota_hold { (quota_hold_card(state, waiting, hold)) }
        }
        (share_card(state, reader))
        (list)
        (dependency_card(state, reader))
    };
    page(state, reader, Section::Queue, "Queue", &main)
}

fn job_cell(Row { waiting, .. }: &Row<'_>) -> Markup {
    html! { (job_link(&waiting.eval.job, &waiting.job.id)) span .why { (with_clients(&reason_for_waiting(waiting))) } }
}

fn hold_card(state: &State, reader: &Reader<'_>, waiting: &Waiting<'_>, hold: &Hold) -> Markup {
    let rows = html! {
        @for room in hold.nodes.iter().take(MAX_NODES) {
            @let name = state.node(room.node).map_or("", |node| &*node.name);
            tr {
                td { (node_link(room.node, name, reader.may(Right::ReadNodes))) }
                td .number { (room.allocs) }
                td .number { (room.cpu_mhz) " MHz" }
                td .number { (room.memory_mb) " MiB" }
                td .number { (room.total_devices().to_string()) }
            }
        }
    };

    html! {
        section .card aria-label={ "Hold for " (waiting.job.id) } {
            h2 { "Held for " (job_link(&waiting.eval.job, &waiting.job.id)) }
            (hold_facts("Latest start", hold.latest_start, hold.expires(state.config.queue().hold_limit)))
            (table(&["Client", "#Allocations", "#CPU", "#Memory", "#GPUs"], rows))
            @if hold.nodes.len() > MAX_NODES { p .muted { "… and " (many((hold.nodes.len() - MAX_NODES) as u64, "more client")) } }
        }
    }
}

fn quota_hold_card(state: &State, waiting: &Waiting<'_>, hold: &QuotaHold) -> Markup {
    html! {
        section .card aria-label={ "Hold for " (waiting.job.id) } {
            h2 { "Quota held for " (job_link(&waiting.eval.job, &waiting.job.id)) }
            (hold_facts("Quota free", hold.latest_start, hold.expires(state.config.queue().hold_limit)))
        }
    }
}

fn hold_facts(label: &str, latest_start: Option<Timestamp>, expires: Timestamp) -> Markup {
    html! {
        p .facts {
            @match latest_start {
                Some(start) => span { (label) " " (when(start)) },
                None => span { "Its start time is unknown: work in its way has no " code { "max_run_duration" } },
            }
            span { "Expires " (when(expires)) }
        }
    }
}

fn dependency_card(state: &State, reader: &Reader<'_>) -> Markup {
    let dependents = dependents(state, &|job| reader.shows_jobs(&job.namespace));
    if dependents.is_empty() {
        return html! {};
    }

    let rows = html! {
        @for dependent in dependents.iter().take(MAX_DEPENDENTS) {
            tr {
                td { (job_link(&dependent.job.key(), &dependent.job.id)) }
                td { (dependent.awaited.reason.to_string()) }
            }
        }
    };
    html! {
        section .card aria-label="Waiting for dependencies" {
            h2 { "Waiting for dependencies" }
            (table(&["Job", "Waits for"], rows))
            @if dependents.len() > MAX_DEPENDENTS { p .muted { "… and " (many((dependents.len() - MAX_DEPENDENTS) as u64, "more job")) } }
        }
    }
}

fn share_card(state: &State, reader: &Reader<'_>) -> Markup {
    let mut shares = shares(state, reader.now);
    shares.retain(|share| {
        reader.may(Right::ReadJob(share.namespace)) && (share.entitled > 0.0 || share.average >= 0.005)
    });
    if shares.is_empty() {
        return html! {};
    }

    let rows = html! {
        @for share in &shares {
            tr {
                td { (share.namespace) }
                td .number { (share.weight) }
                @for fraction in [share.entitled, share.current, share.average] { td .number { (format!("{:.0} %", fraction * 100.0)) } }
            }
        }
    };
    html! {
        section .card aria-label="Fair shares" {
            h2 { "Fair shares" }
            (table(&["Namespace", "#Weight", "#Entitled", "#Now", "#Average"], rows))
        }
    }
}
