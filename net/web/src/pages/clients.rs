//! Clients: how each is and how full.

use std::cmp::Ordering;
use std::sync::Arc;

use api::words::mebibytes;
use maud::{Markup, html};
use model::Node;
use scheduler::DeviceSurvey;
use state::State;
use state::columns::Room;

use super::client::{drain, eligibility};
use super::gpus;
use crate::frame::{Section, page};
use crate::look::{List, Mark, bar, figure, fill, heading, natural, node_link, of_node, percent};
use crate::{Page, Question, Reader, Record, Right};

/// The reserved share of a resource.
#[derive(Clone, Copy, Default)]
pub(super) struct Share {
    pub(super) used: u64,
    pub(super) capacity: u64,
}

impl Share {
    fn add(&mut self, used: i32, capacity: i32) {
        self.used += u64::try_from(used).unwrap_or(0);
        self.capacity += u64::try_from(capacity).unwrap_or(0);
    }

    pub(super) fn percent(self) -> u64 {
        percent(self.used, self.capacity)
    }

    pub(super) fn free(self) -> u64 {
        self.capacity.saturating_sub(self.used)
    }

    pub(super) fn bar(self) -> Markup {
        fill(self.used, self.capacity)
    }
}

/// The resources of some nodes, as the scheduler counts them.
#[derive(Default)]
pub(super) struct Totals {
    pub(super) cpu: Share,
    pub(super) memory: Share,
    pub(super) disk: Share,
    pub(super) allocs: u64,
}

impl Totals {
    pub(super) fn of<'a>(state: &State, nodes: impl IntoIterator<Item = &'a Arc<Node>>) -> Self {
        let mut totals = Self::default();
        for node in nodes {
            let (used, capacity, allocs) = match state.columns().node(node.id) {
                Some(row) => (row.used, row.capacity, row.allocs),
                None => (Room::default(), Room::of_node(node), 0),
            };
            totals.cpu.add(used.cpu_mhz, capacity.cpu_mhz);
            totals.memory.add(used.memory_mb, capacity.memory_mb);
            totals.disk.add(used.disk_mb, capacity.disk_mb);
            totals.allocs += u64::from(allocs);
        }
        totals
    }

    /// Cards for reserved CPU and memory.
    pub(super) fn figures(&self) -> Markup {
        let card = |name: &str, share: Share, free: String| {
            let parts = [(Mark::Busy, share.used), (Mark::Done, share.free())];
            figure(name, &format!("{} %", share.percent()), html! { (bar(&parts)) (free) " free" })
        };
        let cpu = match self.cpu.free() {
            mhz @ ..10_000 => format!("{mhz} MHz"),
            mhz => format!("{} GHz", mhz / 1_000),
        };
        html! {
            (card("CPU reserved", self.cpu, cpu))
            (card("Memory reserved", self.memory, mebibytes(self.memory.free().cast_signed())))
        }
    }
}

/// The order of clients: those that need attention first.
pub(super) fn by_status_and_name(one: &Node, other: &Node) -> Ordering {
    of_node(one).0.cmp(&of_node(other).0).then_with(|| natural(&one.name, &other.name))
}

/// The list of clients. `meta=KEY=VALUE` and `volume=NAME` in the address narrow it further.
#[must_use]
pub fn clients(state: &State, reader: &Reader<'_>, question: &Question) -> Page {
    let (meta, volume) = (question.text("meta").split_once('='), question.text("volume"));
    let nodes = state.nodes().filter(|node| {
        meta.is_none_or(|(key, value)| node.meta.get(key).map_or("", |has| has) == value)
            && (volume.is_empty() || node.host_volumes.contains_key(volume))
    });
    let survey = DeviceSurvey::new(state);
    let mut rows: Vec<_> = nodes.map(|node| (node, Totals::of(state, [node]), survey.gpus(node))).collect();
    rows.sort_by(|left, right| by_status_and_name(left.0, right.0));
    let list = List::new(question, "clients", &rows, |row| row.0.id.to_string())
        .records(reader, |row| Record::Node(row.0))
        .status(|row| of_node(row.0))
        .column(
            "Client",
            |row| format!("{} {}", row.0.name, row.0.id),
            |row| node_link(row.0.id, &row.0.name, true),
        )
        .text("Pool", |row| &row.0.pool)
        .menu()
        .minor()
        .text("Datacenter", |row| &row.0.datacenter)
        .menu()
        .minor()
        .text("Class", |row| &row.0.class)
        .menu()
        .minor()
        .only_if(rows.iter().any(|row| !row.0.class.is_empty()))
        .text("Version", |row| row.0.attributes.get("nomad.version").map_or("", |version| version))
        .menu()
        .minor()
        .number("Allocations", |row| row.1.allocs)
        .minor()
        .ranked("CPU", |row| row.1.cpu.percent(), |row| row.1.cpu.bar())
        .ranked("Memory", |row| row.1.memory.percent(), |row| row.1.memory.bar())
        .ranked(
            "GPUs",
            |row| gpus::percent(row.2),
            |row| fill(row.2.used.millionths(), row.2.total.millionths()),
        )
        .minor()
        .only_if(rows.iter().any(|row| row.2.total > model::Share::ZERO))
        .selectable(bulk_actions(reader), |row| {
            [row.0.id.to_string(), String::new(), row.0.name.to_string()]
        });
    let note = html! {
        span .muted {
            (rows.len()) @if let Some((key, value)) = meta { " with " (key) " = " (value) }
            @if !volume.is_empty() { " with volume " (volume) }
        }
    };
    page(state, reader, Section::Clients, "Clients", &html! { (heading("Clients", note, html! {})) (list) })
}

fn bulk_actions(reader: &Reader<'_>) -> Markup {
    html! {
        @if reader.may(Right::WriteNodes) {
            (eligibility("{id}", true).confirm("Let the selected clients take allocations?").for_selection("node eligibility -enable {id}"))
            (eligibility("{id}", false)
                .confirm("Keep new allocations off the selected clients?")
                .for_selection("node eligibility -disable {id}"))
            (drain(reader, "{id}", "the selected clients")
                .procedure("drainSelected")
                .for_selection("node drain -enable {id}"))
        }
    }
}
