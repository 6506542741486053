//! Activity: the history of the cluster, of a job or of a client, and the chain of causes of an allocation.

use history::{About, Action, Position, Query, Record, Severity, SubjectKind, chain_of_causes, parse_time};
use maud::{Markup, html};
use model::{AllocId, JobKey, Timestamp};
use state::State;

use crate::frame::{Section, page};
use crate::look::{Mark, clock, field, heading, job_path, shape, table, with_clients};
use crate::{Page, Question, Reader, Right};

const SINCE: [(&str, &str); 7] = [
    ("", "From the beginning"),
    ("1h", "From 1 hour ago"),
    ("6h", "From 6 hours ago"),
    ("12h", "From 12 hours ago"),
    ("24h", "From 1 day ago"),
    ("7d", "From 1 week ago"),
    ("14d", "From 2 weeks ago"),
];
const UNTIL: [(&str, &str); 6] = [
    ("", "until now"),
    ("1h", "until 1 hour ago"),
    ("6h", "until 6 hours ago"),
    ("12h", "until 12 hours ago"),
    ("24h", "until 1 day ago"),
    ("7d", "until 1 week ago"),
];
const KINDS: [(&str, &str); 3] =
    [("", "Everything"), ("problems", "Problems"), ("requests", "Changes by people")];
const RECENT_ROWS: usize = 8;
/// The allocations of one row that get a link.
const MAX_LINKS: usize = 3;

/// The history of the cluster.
#[must_use]
pub fn activity(state: &State, reader: &Reader<'_>, question: &Question) -> Page {
    let list = browse(state, reader, question, About::Cluster, reader.namespace);
    page(
        state,
        reader,
        Section::Activity,
        "Activity",
        &html! { (heading("Activity", html! {}, html! {})) (list) },
    )
}

/// The history of an object in a namespace or in `*`, with its filters and pages.
pub(super) fn browse(
    state: &State,
    reader: &Reader<'_>,
    question: &Question,
    about: About<'_>,
    namespace: &str,
) -> Markup {
    let Some((source, viewer)) = reader.history else {
        return html! { p .none { "This server keeps no history: its " code { "history.max_size" } " is 0." } };
    };
    let time = |name| parse_time(question.text(name), reader.now);
    let query = Query {
        since: time("since").unwrap_or(Timestamp::NEVER),
        until: time("until"),
        only_problems: question.text("only") == "problems",
        only_requests: question.text("only") == "requests",
        search: question.text("find"),
        before: question.text("before").parse().unwrap_or(Position::END),
        ..newest(about, namespace, question.rows())
    };
    let history::Page { records, next } = query.run(source, viewer);

    // The address may also hold a time that the menu does not offer.
    let range = |label, name, offered: &[(&'static str, &'static str)]| {
        let chosen = question.text(name);
        let other = time(name)
            .filter(|_| offered.iter().all(|(value, _)| *value != chosen))
            .map(|_| (chosen, chosen));
        field::choice(label, name, chosen, other.into_iter().chain(offered.iter().copied()))
    };
    html! {
        form #filter .filter data-input="filter" {
            (field::search("Find a name, person or word", "find", query.search))
            (field::choice("Show", "only", question.text("only"), KINDS))
            (range("From", "since", &SINCE)) (range("Until", "until", &UNTIL))
        }
        @if records.is_empty() { p .none { "Nothing matches" @if next.is_some() { " in this stretch of the history" } "." } }
        @else { (rows(state, reader, &records, AllocId::NONE)) }
        nav .pager aria-label="Pages" {
            @if query.before != Position::END { a href=(question.with("before", "")) { "← Newest" } }
            @if let Some(next) = next { a rel="next" href=(question.with("before", &next.to_string())) { "Older →" } }
        }
    }
}

fn newest<'a>(about: About<'a>, namespace: &'a str, limit: usize) -> Query<'a> {
    Query { namespace: Some(namespace).filter(|namespace| *namespace != "*"), ..Query::new(about, limit) }
}

/// Tells whether the reader can see a record about an object.
pub(super) fn has_records(reader: &Reader<'_>, about: About<'_>, namespace: &str) -> bool {
    reader
        .history
        .is_some_and(|(source, viewer)| !newest(about, namespace, 1).run(source, viewer).records.is_empty())
}

/// The last few records, for the overview.
pub(super) fn recent(state: &State, reader: &Reader<'_>) -> Markup {
    let query = newest(About::Cluster, reader.namespace, RECENT_ROWS);
    let records =
        reader.history.map(|(source, viewer)| query.run(source, viewer).records).unwrap_or_default();
    html! {
        @if !records.is_empty() {
            div .title.spaced {
                h2 { a .plain href="/ui/activity" { "Recent activity" } }
                div .actions { a href="/ui/activity?only=problems&since=24h" { "Problems of the last day" } }
            }
            (rows(state, reader, &records, AllocId::NONE))
        }
    }
}

/// What has led to an allocation and what became of it, the oldest record first.
pub(super) fn causes(state: &State, reader: &Reader<'_>, id: AllocId) -> Option<Markup> {
    let (source, viewer) = reader.history?;
    let chain = chain_of_causes(source, viewer, &id.to_string()).ok()?;
    Some(
        html! { p .muted { "What led to this allocation and what became of it, the oldest first." } (rows(state, reader, &chain, id)) },
    )
}

/// A table of records. Each allocation but `shown` gets a link to its chain.
fn rows(state: &State, reader: &Reader<'_>, records: &[Record], shown: AllocId) -> Markup {
    let row = |record: &Record| {
        html! {
            tr {
                td { (clock(record.time)) }
                td { (subject(state, reader, record)) }
                td { (record.author_text().unwrap_or_default()) }
                td .main { (event(record, shown)) }
            }
        }
    };
    html! { div .history { (table(&["Time", "Subject", "By", "What happened"], html! { @for record in records { (row(record)) } })) } }
}

fn subject(state: &State, reader: &Reader<'_>, record: &Record) -> Markup {
    let subject = &record.subject;
    let namespace = subject.namespace.clone().unwrap_or_default();
    let address = match subject.kind {
        SubjectKind::Job => {
            Some(job_path(&JobKey::new(namespace.clone(), subject.name.clone())) + "/activity")
        }
        SubjectKind::Node if reader.may(Right::ReadNodes) => {
            Some(format!("/ui/clients/{}/activity", subject.node))
        }
        _ => None,
    };
    html! {
        span .muted { (with_clients(subject.kind.as_str())) } " "
        @if let Some(address) = address { a href=(address) { (subject.name) } } @else { (subject.name) }
        @if !namespace.is_empty() && subject.kind != SubjectKind::Namespace && reader.spans_namespaces(state) { " " span .tag { (namespace) } }
    }
}

fn event(record: &Record, shown: AllocId) -> Markup {
    let mark = match (record.action, record.action.severity()) {
        (Action::JobBlocked, _) => Mark::Wait,
        (Action::JobSucceeded, _) => Mark::Ok,
        (_, Severity::Problem) => Mark::Bad,
        (_, Severity::Notice | Severity::Routine) => Mark::Done,
    };
    let child = record.subject.child.as_deref().map(|child| child.rsplit('/').next().unwrap_or(child));
    html! {
        (shape(mark)) @if let Some(child) = child { span .muted { (child) ": " } } (record.text())
        @if record.repeats > 0 { span .muted { " (" (u64::from(record.repeats) + 1) " times since " (clock(record.began())) ")" } }
        @for alloc in record.allocs.iter().filter(|alloc| alloc.id != shown).take(MAX_LINKS) {
            " " a .aside href={ "/ui/allocations/" (alloc.id) "?history=true" } {
                @if record.allocs.len() == 1 { "Why?" } @else { (alloc.id.short()) }
            }
        }
    }
}
