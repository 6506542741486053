//! Servers: who leads, who votes, who answers.

use maud::html;
use state::State;

use super::{Missing, logs};
use crate::frame::{Section, page};
use crate::look::{Mark, breadcrumb, encode, status};
use crate::{Page, Question, Reader};

/// A server of the region.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Server {
    /// Its name.
    pub name: String,
    /// Its gossip tags.
    pub tags: std::collections::BTreeMap<String, String>,
    /// Address for other agents.
    pub address: String,
    /// Address of its HTTP API.
    pub http_address: String,
    /// Whether it leads.
    pub leader: bool,
    /// Whether it votes.
    pub voter: bool,
    /// Whether it answers.
    pub alive: bool,
}

/// The list of servers, or the one that the path names with its log.
///
/// # Errors
/// There is no such server.
pub fn servers(
    state: &State,
    reader: &Reader<'_>,
    question: &Question,
    servers: &[Server],
) -> Result<Page, Missing> {
    let name = question.view().trim_end_matches("/monitor");
    if name.is_empty() {
        return Ok(list(state, reader, servers));
    }
    let is_named = |server: &&Server| {
        server.name == name || format!("{}.{}", server.name, reader.region).eq_ignore_ascii_case(name)
    };
    let server = servers.iter().find(is_named).ok_or(Missing("server"))?;
    let main = html! {
        (breadcrumb("/ui/servers", "Servers"))
        h1 { (server.name) }
        p .facts { span { (role(server)) } span .id { (server.address) } }
        dl .paired { @for (name, value) in &server.tags { dt { (name) } dd { (value) } } }
        h2 { "Agent log" }
        (logs::monitor(reader, question, &format!("server_id={}", encode(&server.name))))
    };
    Ok(page(state, reader, Section::Servers, &server.name, &main))
}

fn role(server: &Server) -> &'static str {
    match (server.leader, server.voter) {
        (true, _) => "leader",
        (false, true) => "voter",
        (false, false) => "non-voter",
    }
}

fn list(state: &State, reader: &Reader<'_>, servers: &[Server]) -> Page {
    let voters = servers.iter().filter(|server| server.voter).count();
    let alive = servers.iter().filter(|server| server.voter && server.alive).count();
    let spare = alive.saturating_sub(voters / 2 + 1);
    let main = html! {
        div .title { h1 { "Servers" } span .muted { (servers.len()) " in region " (reader.region) } }
        @if !servers.iter().any(|server| server.leader) {
            p .sentence { (status(Mark::Bad, "No leader")) " – nothing can be changed until a majority of voters is reachable." }
        } @else {
            p { "Voters alive: " (alive) " of " (voters) ". " @match spare {
                0 => "If one fails, the region loses its quorum.",
                1 => "One can fail without an outage.",
                _ => { (spare) " can fail without an outage." },
            } }
        }
        div .scroll { table {
            thead { tr { th { "Status" } th { "Server" } th { "Role" } th { "Address" } th { "HTTP API" } } }
            tbody { @for server in servers {
                tr id=(format!("server-{}", server.name)) {
                    td {
                        @if server.alive { (status(Mark::Ok, "alive")) } @else { (status(Mark::Bad, "unreachable")) }
                    }
                    td { a href={ "/ui/servers/" (encode(&server.name)) } { (server.name) } }
                    td { (role(server)) }
                    td .id { (server.address) } td .id { (server.http_address) }
                }
            } }
        } }
    };
    page(state, reader, Section::Servers, "Servers", &main)
}
