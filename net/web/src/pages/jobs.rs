//! Jobs: what needs attention first, with the reason in the row.

use std::collections::BTreeMap;
use std::sync::Arc;

use maud::{Markup, Render, html};
use model::{Alloc, ClientStatus, Job, JobKey, ServiceProvider, Timestamp};
use state::State;
use state::tables::Outcome;

use super::job_actions;
use crate::condition::{Counts, DEPLOYMENT_FAILED, checked_services, condition, counts, sentence};
use crate::frame::{Section, page};
use crate::job_index::{JobIndex, Pick, Row};
use crate::look::{List, Mark, bar, heading, job_link, job_path, of_alloc, status};
use crate::{Page, Question, Reader, Record, Right};

/// The allocations of one row that are looked at for canaries and failing checks.
const MAX_EXAMINED: usize = 2_000;

/// The list of jobs. Launched jobs appear only when it is filtered by text.
#[must_use]
pub fn jobs(state: &State, reader: &Reader<'_>, question: &Question) -> Page {
    let index = reader.job_index(state);
    let rows = visible(&index, reader, !question.text("q").is_empty(), needed(question));
    let main = html! {
        (heading("Jobs", html! {}, run_button(state, reader)))
        @if rows.is_empty() { (first_steps()) } @else { (chips(question, &rows)) (list(state, reader, question, &rows)) }
    };
    page(state, reader, Section::Jobs, "Jobs", &main)
}

/// The jobs of each class that can be on the page that is asked for, or on one before it.
fn needed(question: &Question) -> Pick {
    if !question.text("q").is_empty() {
        return Pick::All;
    }
    let count = question.page().saturating_add(1).saturating_mul(question.rows());
    let sort = question.text("sort");
    match sort.trim_start_matches('-') {
        "" | "status" | "namespace" | "type" | "pool" | "datacenter" => Pick::First(count),
        "submitted" if sort.starts_with('-') => Pick::Newest(count),
        "submitted" => Pick::Oldest(count),
        _ => Pick::All,
    }
}

/// The jobs that a periodic or parameterized one has launched, the newest first.
pub(super) fn children(state: &State, reader: &Reader<'_>, question: &Question, parent: &JobKey) -> Markup {
    let mut rows = Vec::new();
    for job in state.job_children(parent).filter_map(|key| state.job(key)) {
        let (mark, word) = condition(state, job, reader.now);
        rows.push(Row { job, mark, word, weight: 1 });
    }
    rows.sort_by_key(|row| std::cmp::Reverse(row.job.create_index));
    list(state, reader, question, &rows)
}

/// The jobs that the reader may list, those that need attention first.
pub(super) fn visible<'a>(
    index: &'a JobIndex,
    reader: &Reader<'_>,
    with_children: bool,
    pick: Pick,
) -> Vec<Row<'a>> {
    let shows = |namespace: &str| reader.shows(namespace) && reader.may(Right::ListJobs(namespace));
    index.rows(&shows, with_children, pick)
}

pub(super) fn run_button(state: &State, reader: &Reader<'_>) -> Markup {
    html! { @if reader.can_somewhere(state, "submit-job") { a .button.primary href="/ui/jobs/run" { "Run a job" } } }
}

pub(super) fn first_steps() -> Markup {
    html! {
        div .card {
            p { "There are no jobs yet. To run the first one from a terminal:" }
            pre .source { "nomadctl job init\nnomadctl job run example.nomad.hcl" }
        }
    }
}

/// The statuses with their counts, each a filter.
fn chips(question: &Question, rows: &[Row<'_>]) -> Markup {
    let mut counts: BTreeMap<(Mark, &str), usize> = BTreeMap::new();
    for row in rows {
        *counts.entry((row.mark, row.word)).or_default() += row.weight;
    }
    let all: usize = counts.values().sum();
    let current = |word: &str| (question.text("status") == word).then_some("true");
    html! {
        nav #statuses .chips aria-label="Filter by status" {
            a href=(question.with("status", "")) aria-current=[current("")] { "All " (all) }
            @for ((mark, word), count) in counts {
                a href=(question.with("status", word)) aria-current=[current(word)] { (status(mark, &format!("{count} {word}"))) }
            }
        }
    }
}

/// A job's name, with the reason for its condition and the way to a deployment that failed.
pub(super) fn name(state: &State, reader: &Reader<'_>, row: &Row<'_>) -> Markup {
    let (key, may_read) = (row.job.key(), reader.may(Right::ReadJob(&row.job.namespace)));
    let why = sentence(state, row.job, row.mark, reader.now).filter(|_| may_read);
    html! {
        (job_link(&key, &row.job.name))
        @if let Some(why) = why { span .why title=(why) { (why) } }
        @if may_read && row.word == DEPLOYMENT_FAILED {
            a href={ (job_path(&key)) "/deployments" } { "Deployment of version " (row.job.version) }
        }
        (failing_checks(state, reader, row.job))
    }
}

/// The place for the output of a health check that fails now. Only clients have it, so the script asks them, for a few allocations.
pub(super) fn failing_checks(state: &State, reader: &Reader<'_>, job: &Job) -> Markup {
    const MAX_ASKED: usize = 10;
    let asked = state.work_of(job).allocs().filter(|alloc| {
        alloc.client == ClientStatus::Running
            && !alloc.desired.is_terminal()
            && checked_services(alloc).any(|service| service.provider == ServiceProvider::Nomad)
    });
    let ids: Vec<String> = asked.take(MAX_ASKED).map(|alloc| alloc.id.to_string()).collect();
    html! {
        @if !ids.is_empty() && reader.may(Right::ReadJob(&job.namespace)) {
            span .why.signed.bad data-widget="failingChecks" data-allocs=(ids.join(" ")) hidden {}
        }
    }
}

fn list(state: &State, reader: &Reader<'_>, question: &Question, rows: &[Row<'_>]) -> Markup {
    let differ = |same: fn(&Job, &Job) -> bool| rows.iter().any(|row| !same(row.job, rows[0].job));
    let datacenters = |row: &Row<'_>| row.job.datacenters.join(", ");
    List::new(question, "jobs", rows, |row| format!("{}@{}", row.job.id, row.job.namespace))
        .weighted(|row| row.weight)
        .records(reader, |row| Record::Job(row.job))
        .status(|row| (row.mark, row.word))
        .column("Job", |row| format!("{} {}", row.job.name, row.job.id), |row| name(state, reader, row))
        .wide()
        .text("Namespace", |row| &row.job.namespace)
        .minor()
        .only_if(reader.spans_namespaces(state))
        .text("Type", |row| row.job.job_type.as_str())
        .menu()
        .minor()
        .text("Pool", |row| &row.job.node_pool)
        .menu()
        .minor()
        .column("Datacenter", datacenters, |row| datacenters(row).render())
        .menu()
        .minor()
        .only_if(differ(|one, other| one.datacenters == other.datacenters))
        .number("Priority", |row| row.job.priority)
        .minor()
        .ranked("Running", |row| counts(state, row.job).running, |row| running(state, row.job))
        .minor()
        .time("Submitted", |row| Timestamp(row.job.submit_time.unwrap_or(0)))
        .minor()
        .selectable(job_actions::of_selection(state, reader), |row| {
            [&row.job.id, &row.job.namespace, &row.job.name].map(String::clone)
        })
        .render()
}

/// Renders the number of running allocations out of the desired number.
pub(super) fn running(state: &State, job: &Job) -> Markup {
    let counts = counts(state, job);
    if job.is_periodic() || job.is_parameterized() {
        let recent = state.child_outcomes(&job.key()).map_or(&[][..], |outcomes| &outcomes.recent);
        let failed = recent.iter().filter(|child| matches!(child.outcome, Outcome::Failed(_))).count();
        return html! {
            (counts.children) " active"
            @if failed > 0 { ", " (failed) @if recent.len() > 1 { " of the last " (recent.len()) } " failed" }
        };
    }

    if counts.running == 0 && counts.complete > 0 && job.kind().is_batch() {
        return html! { span .fill { (bar(&[])) (counts.complete) " complete" } };
    }
    running_bar(state, state.work_of(job).allocs(), counts)
}

/// Renders the counts of some allocations. Canaries come on top of the desired number, and one that runs but fails is not green.
pub(super) fn running_bar<'a>(
    state: &State,
    allocs: impl Iterator<Item = &'a Arc<Alloc>>,
    counts: Counts,
) -> Markup {
    let (mut canaries, mut failing) = (0, 0);
    for alloc in allocs.filter(|alloc| alloc.client == ClientStatus::Running).take(MAX_EXAMINED) {
        canaries += u64::from(alloc.is_canary());
        failing += u64::from(!alloc.is_canary() && of_alloc(state, alloc).0 == Mark::Bad);
    }
    let running = counts.running.saturating_sub(canaries);
    let parts = [
        (Mark::Ok, running.saturating_sub(failing)),
        (Mark::Bad, failing),
        (Mark::Lost, counts.unknown),
        (Mark::Done, counts.wanted.saturating_sub(running + counts.unknown)),
    ];
    html! {
        span .fill {
            (bar(&parts)) (running) " of " (counts.wanted)
            @if canaries > 0 { ", " (canaries) @if canaries == 1 { " canary" } @else { " canaries" } }
        }
    }
}
