//! A client: whether it takes allocations, how full it is, what runs there, and what it is.

use std::collections::BTreeMap;
use std::sync::Arc;

use history::About;
use maud::{Markup, html};
use model::{ClientStatus, Name, Nanos, Node, NodeId, NodeStatus};
use scheduler::DeviceSurvey;
use serde_json::json;
use state::State;

use super::clients::Totals;
use super::{Missing, activity, gpus, logs, missing};
use crate::frame::{Section, page};
use crate::look::{
    Action, Mark, Of, alloc_table, breadcrumb, clock, copyable, encode, field, heading, host_charts, many,
    newest_first, of_node, size, status, table, tabs, when,
};
use crate::{Page, Question, Reader, Right};

/// Deadlines of a drain, in nanoseconds. The first is the default of the command line.
const DEADLINES: [(i64, &str); 6] = [
    (Nanos::from_mins(60).0, "1 hour"),
    (Nanos::from_mins(10).0, "10 minutes"),
    (Nanos::from_mins(4 * 60).0, "4 hours"),
    (Nanos::from_mins(24 * 60).0, "1 day"),
    (0, "None"),
    (-1, "Force: stop all allocations now"),
];

/// The page of a client.
///
/// # Errors
/// The node is not there.
pub fn client(state: &State, reader: &Reader<'_>, question: &Question, id: NodeId) -> Result<Page, Missing> {
    let text = id.to_string();
    let history = || activity::browse(state, reader, question, About::Node(&text), "*");
    let Some(node) = state.node(id) else {
        let gone =
            || missing::gone(state, reader, Section::Clients, &format!("Client {}", id.short()), &history());
        return activity::has_records(reader, About::Node(&text), "*").then(gone).ok_or(Missing("client"));
    };
    let view = question.view();
    let body = match view {
        "" => summary(state, reader, question, node),
        "activity" => history(),
        "details" => details(reader, node),
        "monitor" => logs::monitor(reader, question, &format!("node_id={id}")),
        _ => return Err(Missing("page")),
    };
    let log = reader.may(Right::ReadAgents).then_some(("monitor", "Agent log"));
    let parts = [("", "Summary"), ("activity", "Activity"), ("details", "Drivers and attributes")]
        .into_iter()
        .chain(log);
    let parts = parts.map(|(path, name)| (format!("/ui/clients/{id}/{path}"), name, path == view));
    let main =
        html! { div #head { (head(state, reader, node)) (tabs("Parts of the client", parts)) } (body) };
    Ok(page(state, reader, Section::Clients, &node.name, &main))
}

fn summary(state: &State, reader: &Reader<'_>, question: &Question, node: &Arc<Node>) -> Markup {
    let allocs = newest_first(
        state.allocs_on_node(node.id).filter(|alloc| reader.may(Right::ReadJob(&alloc.job.namespace))),
    );
    let hidden = state.allocs_on_node(node.id).count() - allocs.len();
    let totals = Totals::of(state, [node]);
    let survey = DeviceSurvey::new(state);
    html! {
        div #figures .figures {
            (totals.figures()) (gpus::card(survey.gpus(node)))
        }
        @if of_node(node).0 == Mark::Ok {
            p .muted {
                "The largest allocation that still fits: " (totals.cpu.free()) " MHz, " (size(totals.memory.free())) " memory, "
                (size(totals.disk.free())) " disk."
            }
        }
        @if node.status == NodeStatus::Ready { (host_charts(node, (totals.cpu.capacity, totals.memory.capacity))) }
        (gpus::device_table(&survey, node))
        h2 { "Allocations" }
        (alloc_table(state, reader, question, Of::Node, &allocs))
        @if hidden > 0 { p .muted { (hidden) " more are in namespaces that your token cannot read." } }
        h2 { "Events" }
        (table(&["Time", "Subsystem", "Message"], html! { @for event in node.events.iter().rev() {
            tr { td { (clock(event.time)) } td { (event.subsystem) } td .text { (event.message) } }
        } }))
    }
}

fn head(state: &State, reader: &Reader<'_>, node: &Node) -> Markup {
    let (mark, word) = of_node(node);
    html! {
        (breadcrumb("/ui/clients", "Clients"))
        (heading(&node.name, status(mark, word), actions(reader, node)))
        @if let Some(drain) = &node.drain {
            @let left = state.allocs_on_node(node.id).filter(|alloc| alloc.client == ClientStatus::Running).count();
            p .sentence {
                "The drain started " (when(drain.started_at))
                @if !drain.force_deadline.is_never() { " and ends " (when(drain.force_deadline)) " at the latest" }
                ". " (many(left as u64, "allocation")) " still running."
            }
        }
        p .facts {
            span { (copyable(&node.id.to_string())) } span { "node pool " (node.pool) } span { "datacenter " (node.datacenter) }
            @if !node.class.is_empty() { span { "class " (node.class) } }
            span { (node.http_addr) }
        }
    }
}

fn actions(reader: &Reader<'_>, node: &Node) -> Markup {
    let id = node.id.to_string();
    html! {
        @if node.drain.is_none() && reader.may(Right::Simulate) { a .button href={ "/ui/whatif?drain=" (id) } { "Can it be drained?" } }
        @if reader.may(Right::WriteNodes) {
            @if node.drain.is_some() {
                (Action::post("Stop the drain", format!("/v1/node/{id}/drain")).body(json!({ "DrainSpec": null, "MarkEligible": true })))
            } @else { (eligibility(&id, !node.eligible)) (drain(reader, &id, &node.name)) }
        }
    }
}

pub(super) fn eligibility(id: &str, eligible: bool) -> Action {
    let word = if eligible { "eligible" } else { "ineligible" };
    Action::post(&format!("Mark {word}"), format!("/v1/node/{id}/eligibility"))
        .body(json!({ "Eligibility": word }))
}

pub(super) fn drain(reader: &Reader<'_>, id: &str, name: &str) -> Action {
    let fields = html! {
        label {
            "Deadline"
            select name="DrainSpec.Deadline" data-as="json" { @for (nanos, text) in DEADLINES { option value=(nanos) { (text) } } }
        }
        (field::checkbox("Leave system jobs running", "DrainSpec.IgnoreSystemJobs"))
    };
    Action::post("Drain", format!("/v1/node/{id}/drain"))
        .confirm(format!("Move all allocations off {name} in region {:?}?", reader.region))
        .fields(fields)
        .preview(reader.may(Right::Simulate), &format!("drain={id}"))
        .dangerous()
}

fn details(reader: &Reader<'_>, node: &Node) -> Markup {
    let set = Action::post("Set metadata", format!("/v1/client/metadata?node_id={}", node.id))
        .procedure("setMetadata")
        .confirm("An empty value removes the key.")
        .fields(html! { (field::required("Key", "Key", "")) (field::optional("Value", "Value", "")) });
    html! {
        (table(&["Driver", "Status", "Description"], html! { @for (name, driver) in &node.drivers { tr {
            td { (name) }
            td {
                @if !driver.detected { (status(Mark::Done, "not detected")) }
                @else if driver.healthy { (status(Mark::Ok, "healthy")) } @else { (status(Mark::Bad, "unhealthy")) }
            }
            td .text { (driver.description) }
        } } }))
        @if !node.host_volumes.is_empty() {
            h2 { "Host volumes" }
            dl { @for (name, volume) in &node.host_volumes {
                dt { a href={ "/ui/clients?volume=" (encode(name)) } { (name) } }
                dd { (volume.path) @if volume.read_only { ", read only" } }
            } }
        }
        div .title.spaced { h2 { "Metadata" } @if reader.may(Right::WriteNodes) { div .actions { (set) } } }
        (values(&node.meta))
        h2 { "Attributes" }
        (values(&node.attributes))
    }
}

fn values(values: &BTreeMap<Name, Name>) -> Markup {
    html! { dl { @for (name, value) in values { dt { (name) } dd { (value) } } } }
}
