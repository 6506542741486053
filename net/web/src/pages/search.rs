//! Search: jobs, groups, clients and allocations by a part of their name or the beginning of their id.
//!
//! Limits: [`FOUND`] of each kind.

use std::sync::Arc;

use maud::{Markup, html};
use model::{AllocId, Job, JobKey};
use state::State;

use crate::condition::condition;
use crate::frame::{Section, page};
use crate::look::{field, job_path, of_alloc, of_node, status};
use crate::{Page, Question, Reader, Right};

/// Results of one kind.
const FOUND: usize = 20;

/// One result.
struct Result {
    href: String,
    name: String,
    more: String,
    how: Markup,
}

/// Renders the results for the search text.
#[must_use]
pub fn search(state: &State, reader: &Reader<'_>, question: &Question) -> Page {
    let text = question.text("q").trim().to_lowercase();
    let kinds = [
        ("Jobs", if text.is_empty() { Vec::new() } else { jobs(state, reader, &text) }),
        ("Groups", if text.is_empty() { Vec::new() } else { groups(state, reader, &text) }),
        ("Clients", if text.is_empty() { Vec::new() } else { clients(state, reader, &text) }),
        ("Allocations", allocations(state, reader, &text)),
    ];
    let nothing = kinds.iter().all(|(_, found)| found.is_empty());
    let main = html! {
        h1 { "Search" }
        form #filter .filter data-input="filter" { (field::search("Search", "q", question.text("q"))) }
        @if text.is_empty() { p .none { "Type a part of a name, or an ID prefix, into the field above." } }
        @else if nothing {
            p .none { "Nothing has " b { (question.text("q")) } " in its name or as its ID prefix." }
        }
        div .results.excerpt {
            @for (kind, found) in &kinds {
                @if !found.is_empty() {
                    h2 { (kind) }
                    ul { @for one in found.iter().take(FOUND) {
                        li { a href=(one.href) { (one.name) } span .muted { (one.more) } (one.how) }
                    } }
                    @if found.len() > FOUND { p .muted { "There are more: type more of the name." } }
                }
            }
        }
    };
    page(state, reader, Section::None, "Search", &main)
}

fn seen<'a>(state: &'a State, reader: &'a Reader<'_>) -> impl Iterator<Item = &'a Arc<Job>> {
    let mut last: (&str, bool) = ("", false);
    state.jobs().filter(move |job| {
        if last.0 != job.namespace {
            last = (&job.namespace, reader.may(Right::ReadJob(&job.namespace)));
        }
        last.1
    })
}

/// Jobs whose id has the letters of the text in order. Those that begin with it come first.
fn jobs(state: &State, reader: &Reader<'_>, text: &str) -> Vec<Result> {
    let holds = |job: &&Arc<Job>| {
        let mut letters = job.id.chars().flat_map(char::to_lowercase);
        text.chars().all(|wanted| letters.any(|letter| letter == wanted))
            || job.name.to_lowercase().contains(text)
    };
    let mut found: Vec<&Arc<Job>> = seen(state, reader).filter(holds).collect();
    found.sort_by_cached_key(|job| {
        (job.id.to_lowercase().find(text).unwrap_or(usize::MAX), job.id.len(), job.key())
    });
    let result = |job: &Arc<Job>| {
        let (mark, word) = condition(state, job, reader.now);
        let more = format!("{} in {}", job.job_type, job.namespace);
        Result { href: job_path(&job.key()), name: job.id.clone(), more, how: status(mark, word) }
    };
    found.into_iter().take(FOUND + 1).map(result).collect()
}

fn groups(state: &State, reader: &Reader<'_>, text: &str) -> Vec<Result> {
    let of = |job: &Arc<Job>| {
        let key: JobKey = job.key();
        let found = job.task_groups.iter().filter(|group| group.name.to_lowercase().contains(text));
        let result = |name: &str| Result {
            href: super::job::group_path(&key, name),
            name: name.to_owned(),
            more: format!("of job {}", key.id),
            how: html! {},
        };
        found.map(|group| result(&group.name)).collect::<Vec<_>>()
    };
    seen(state, reader).flat_map(of).take(FOUND + 1).collect()
}

fn clients(state: &State, reader: &Reader<'_>, text: &str) -> Vec<Result> {
    if !reader.may(Right::ReadNodes) {
        return Vec::new();
    }
    let found = state
        .nodes()
        .filter(|node| node.name.to_lowercase().contains(text) || node.id.to_string().starts_with(text));
    let result = |node: &Arc<model::Node>| {
        let (mark, word) = of_node(node);
        let href = format!("/ui/clients/{}", node.id);
        Result { href, name: node.name.to_string(), more: node.id.short(), how: status(mark, word) }
    };
    found.take(FOUND + 1).map(result).collect()
}

/// By the beginning of the id, at least two digits of it.
fn allocations(state: &State, reader: &Reader<'_>, text: &str) -> Vec<Result> {
    let digits: String = text.chars().filter(|letter| *letter != '-').collect();
    if !(2..=32).contains(&digits.len()) || !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        return Vec::new();
    }
    let Ok(first) = u128::from_str_radix(&format!("{digits:0<32}"), 16) else { return Vec::new() };
    let begins = |id: AllocId| format!("{:032x}", id.0).starts_with(&digits);
    let found = state.allocs_from(AllocId(first)).take_while(|alloc| begins(alloc.id));
    let seen = found.filter(|alloc| reader.may(Right::ReadJob(&alloc.job.namespace)));
    let result = |alloc: &Arc<model::Alloc>| {
        let (mark, word) = of_alloc(state, alloc);
        let href = format!("/ui/allocations/{}", alloc.id);
        Result { href, name: alloc.id.short(), more: alloc.name(), how: status(mark, word) }
    };
    seen.take(FOUND + 1).map(result).collect()
}
