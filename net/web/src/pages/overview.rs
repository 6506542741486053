//! The overview: what is wrong, how much room is left, and the same for the other regions.
//!
//! Limits: [`MAX_PROBLEMS`] jobs and as many clients are named.

use maud::{Markup, html};
use model::Share;
use scheduler::{DeviceSurvey, DeviceUse};
use state::State;

use super::clients::{Totals, by_status_and_name};
use super::{activity, gpus, jobs};
use crate::frame::{Section, page};
use crate::job_index::{Pick, Row};
use crate::look::{Mark, bar, encode, figure, heading, node_link, of_node, shape, status, table, when};
use crate::{Page, Reader, Right};

const MAX_PROBLEMS: usize = 10;

/// The first page.
#[must_use]
pub fn overview(state: &State, reader: &Reader<'_>) -> Page {
    let index = reader.job_index(state);
    let jobs = jobs::visible(&index, reader, false, Pick::All);
    let troubled = &jobs[..jobs.partition_point(|row| row.mark < Mark::Ok)];
    let sees_nodes = reader.may(Right::ReadNodes);
    let mut nodes: Vec<_> = state.nodes().filter(|node| sees_nodes && of_node(node).0 != Mark::Ok).collect();
    nodes.sort_by(|one, other| by_status_and_name(one, other));
    let gpus = if sees_nodes { ready_gpus(state) } else { DeviceUse::default() };
    let conditions = conditions(state, reader);
    let main = html! {
        (heading("Overview", html! { span .muted { "region " (reader.region) } }, jobs::run_button(state, reader)))
        // A snapshot does not know of elections: the style sheet shows this while the header says "no leader".
        p #no-leader .card.bad {
            (shape(Mark::Bad)) "The cluster has no leader: tasks keep running, but nothing can be changed. "
            a href="/ui/servers" { "Show the servers" }
        }
        div .figures.excerpt { (job_figure(&jobs)) @if sees_nodes { (client_figures(state)) (gpus::card(gpus)) } }
        @if gpus.stranded > Share::ZERO {
            p .muted { (gpus::stranded_note()) " " a href="/ui/topology?colour=gpu" { "Show the GPUs on the map" } }
        }
        @if jobs.is_empty() { (jobs::first_steps()) }
        @else if troubled.is_empty() && nodes.is_empty() && conditions.is_none() { p #all-clear .card.ok { (shape(Mark::Ok)) "Nothing needs attention." } }
        (conditions.unwrap_or_default())
        @if !troubled.is_empty() {
            h2 { "Jobs that need attention" }
            (table(&["Status", "Job", "~Running"], html! { @for row in troubled.iter().take(MAX_PROBLEMS) { tr {
                td { (status(row.mark, row.word)) } td .main { (jobs::name(state, reader, row)) } td .minor { (jobs::running(state, row.job)) }
            } } }))
            @if troubled.len() > MAX_PROBLEMS { p { a href="/ui/jobs" { "Show all " (troubled.len()) } } }
        }
        @if !nodes.is_empty() {
            h2 { "Clients that take no allocations" }
            (table(&["Status", "Client", "Datacenter"], html! { @for node in nodes.iter().take(MAX_PROBLEMS) { tr {
                td { (status(of_node(node).0, of_node(node).1)) } td .main { (node_link(node.id, &node.name, true)) } td { (node.datacenter) }
            } } }))
            @if nodes.len() > MAX_PROBLEMS { p { a href="/ui/clients" { "Show all " (nodes.len()) } } }
        }
        @for region in reader.regions.iter().filter(|region| *region != reader.region) {
            h2 { a href={ "/ui/?region=" (encode(region)) } { "Region " (region) } }
            div id={ "region-" (region) } data-widget="region"
                data-source={ "/v1/ui/overview?region=" (encode(region)) "&namespace=" (encode(reader.namespace)) } {}
        }
        (activity::recent(state, reader))
    };
    page(state, reader, Section::Overview, "Overview", &main)
}

/// The lasting failures of servers, then of clients that still answer.
fn conditions(state: &State, reader: &Reader<'_>) -> Option<Markup> {
    let servers = reader.server_conditions.iter().filter(|_| reader.may(Right::ReadAgents));
    let sees_nodes = reader.may(Right::ReadNodes);
    let nodes = state.nodes().filter(|node| sees_nodes && node.status == model::NodeStatus::Ready);
    let of_nodes = nodes.flat_map(|node| {
        node.conditions.iter().map(|condition| (node_link(node.id, &node.name, true), condition))
    });
    let all: Vec<_> =
        servers.map(|(name, condition)| (html! { (name) }, condition)).chain(of_nodes).collect();

    (!all.is_empty()).then(|| html! {
        h2 { "Conditions" }
        (table(&["Agent", "Failure", "Since"], html! { @for (agent, condition) in all.iter().take(MAX_PROBLEMS) { tr {
            td { (agent) }
            td .main { (condition.message) br; span .muted { (condition.kind.remedy()) } }
            td { (when(condition.since)) }
        } } }))
        @if all.len() > MAX_PROBLEMS { p .muted { "and " (all.len() - MAX_PROBLEMS) " more" } }
    })
}

/// A count with a bar of its statuses.
fn tally(name: &str, marks: &[Mark], problem: &str) -> Markup {
    let parts = Mark::ALL.map(|mark| (mark, marks.iter().filter(|one| **one == mark).count() as u64));
    let problems = marks.iter().filter(|mark| **mark < Mark::Ok).count();
    figure(name, &marks.len().to_string(), html! { (bar(&parts)) (problems) " " (problem) })
}

fn job_figure(jobs: &[Row<'_>]) -> Markup {
    tally("Jobs", &jobs.iter().map(|row| row.mark).collect::<Vec<_>>(), "needing attention")
}

fn client_figures(state: &State) -> Markup {
    let marks: Vec<Mark> = state.nodes().map(|node| of_node(node).0).collect();
    let ready = Totals::of(state, state.nodes().filter(|node| of_node(node).0 == Mark::Ok));
    html! { (tally("Clients", &marks, "unavailable")) (ready.figures()) }
}

fn ready_gpus(state: &State) -> DeviceUse {
    let survey = DeviceSurvey::new(state);
    state.nodes().filter(|node| of_node(node).0 == Mark::Ok).map(|node| survey.gpus(node)).sum()
}
