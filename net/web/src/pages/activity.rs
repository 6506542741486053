//! Activity: recent changes of jobs, deployments, allocations and clients, read from the records that the state still has.
//!
//! Limits: the newest [`MAX_CHANGES`]. Failures of one job within a minute are one row.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use maud::{Markup, html};
use model::{Alloc, ClientStatus, Deployment, Job, Node, NodeEvent, Timestamp};
use state::State;

use super::versions::author;
use crate::condition::trouble;
use crate::frame::{Section, page};
use crate::look::{List, Mark, heading, job_path, many, of_deployment, shape, table, when};
use crate::{Page, Question, Reader, Right};

const MAX_CHANGES: usize = 1_000;
const MINUTE: i64 = 60_000_000_000;

enum Change<'a> {
    Version(&'a Job),
    Deployment(&'a Deployment),
    /// One of the allocations, and how many there are.
    Failures(&'a Alloc, u64),
    Client(&'a Node, &'a NodeEvent),
}

struct Row {
    time: Timestamp,
    kind: &'static str,
    mark: Mark,
    subject: String,
    page: String,
    text: String,
}

/// The list of recent changes.
#[must_use]
pub fn activity(state: &State, reader: &Reader<'_>, question: &Question) -> Page {
    let rows = newest(state, reader, MAX_CHANGES);
    let list =
        List::new(question, "changes", &rows, |row| crate::fingerprint(&(row.time.0, &row.page, &row.text)))
            .time("Time", |row| row.time)
            .text("Kind", |row| row.kind)
            .menu()
            .minor()
            .column("Subject", |row| &row.subject, |row| html! { a href=(row.page) { (row.subject) } })
            .column("Change", |row| &row.text, |row| html! { (shape(row.mark)) (row.text) })
            .wide();
    page(
        state,
        reader,
        Section::Activity,
        "Activity",
        &html! { (heading("Activity", html! {}, html! {})) (list) },
    )
}

/// The last few changes, for the overview.
pub(super) fn recent(state: &State, reader: &Reader<'_>) -> Markup {
    let rows = newest(state, reader, 8);
    html! {
        @if !rows.is_empty() {
            h2 { a .plain href="/ui/activity" { "Recent activity" } }
            (table(&["Time", "Subject", "Change"], html! { @for row in &rows { tr {
                td { (when(row.time)) } td { a href=(row.page) { (row.subject) } } td .main { (shape(row.mark)) (row.text) }
            } } }))
        }
    }
}

fn newest(state: &State, reader: &Reader<'_>, limit: usize) -> Vec<Row> {
    let submitted = |job: &Job| Timestamp(job.submit_time.unwrap_or(0));
    let mut changes = Vec::new();
    for job in state.jobs().filter(|job| reader.shows_jobs(&job.namespace)) {
        if job.version == 0 {
            changes.push((submitted(job), Change::Version(job)));
        } else {
            changes.extend(state.job_versions(&job.key()).map(|job| (submitted(job), Change::Version(job))));
        }
    }
    let deployments = state.deployments().filter(|one| reader.shows_jobs(&one.job.namespace));
    changes.extend(deployments.map(|one| (one.modify_time, Change::Deployment(one))));
    let mut failures = BTreeMap::new();
    for alloc in state
        .allocs()
        .filter(|one| one.client == ClientStatus::Failed && reader.shows_jobs(&one.job.namespace))
    {
        failures.entry((alloc.job_key(), alloc.modify_time.0 / MINUTE)).or_insert((alloc, 0)).1 += 1;
    }
    changes.extend(
        failures.into_values().map(|(alloc, count)| (alloc.modify_time, Change::Failures(alloc, count))),
    );
    for node in state.nodes().filter(|_| reader.may(Right::ReadNodes)) {
        changes.extend(node.events.iter().map(|event| (event.time, Change::Client(node, event))));
    }
    changes.sort_by_key(|(time, _)| Reverse(*time));
    changes.iter().take(limit).map(|(time, change)| describe(state, reader, *time, change)).collect()
}

fn describe(state: &State, reader: &Reader<'_>, time: Timestamp, change: &Change<'_>) -> Row {
    let row = |kind, mark, subject: &str, page, text| Row {
        time,
        kind,
        mark,
        subject: subject.to_owned(),
        page,
        text,
    };
    match change {
        Change::Version(job) => {
            let registered = format!("Version {} registered{}", job.version, author(state, reader, job));
            let text = if job.stop { "Stopped".to_owned() } else { registered };
            row("job", Mark::Done, &job.id, job_path(&job.key()) + "/versions", text)
        }
        Change::Deployment(one) => {
            let page = format!("{}/deployments?id={}", job_path(&one.job), one.id);
            row(
                "deployment",
                of_deployment(one).0,
                &one.job.id,
                page,
                format!("Version {}: {}", one.job_version, one.description),
            )
        }
        Change::Failures(alloc, count) => {
            let why = trouble(alloc).unwrap_or_else(|| alloc.client_description.to_string());
            let text = format!("{} failed: {why}", many(*count, "allocation"));
            row("failure", Mark::Bad, &alloc.job.id, format!("/ui/allocations/{}", alloc.id), text)
        }
        Change::Client(node, event) => row(
            "client",
            Mark::Done,
            &node.name,
            format!("/ui/clients/{}", node.id),
            event.message.to_string(),
        ),
    }
}
