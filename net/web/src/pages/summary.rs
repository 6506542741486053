//! A job's summary: what is wrong, its current deployment, its groups and its allocations.

use std::sync::Arc;

use api::view::ExplainView;
use maud::{Markup, html};
use model::{Alloc, DeploymentStatus, EvalStatus, GroupSummary, Job, TaskGroup};
use state::State;

use super::{dependencies, deployments, group, job_actions, jobs, launches, logs, placement};
use crate::condition::{Counts, counts, crashed_task, failing_check};
use crate::look::{
    Mark, Of, alloc_link, alloc_table, blocks, encode, external_link, job_path, markdown, newest_first,
    of_alloc, shape, table, task_path, when,
};
use crate::{Question, Reader};

/// The first part of a job's page.
pub(super) fn summary(
    state: &State,
    reader: &Reader<'_>,
    question: &Question,
    job: &Job,
    explained: Option<&ExplainView>,
) -> Markup {
    let key = job.key();
    let allocs = newest_first(state.allocs_of_job(&key));
    let waits = explained.is_some_and(placement::says_why) && state.held_groups(&key).is_none();
    let deployment = state.latest_deployment(&key).filter(|one| {
        let is_open = one.status.is_active() || one.status == DeploymentStatus::Failed;
        is_open && one.job_version == job.version && !(waits && job.version == 0)
    });
    let failed =
        allocs.iter().find(|alloc| of_alloc(state, alloc).0 == Mark::Bad && alloc.job.version == job.version);
    html! {
        (description(reader, job))
        (dependencies::card(state, job))
        (job_actions::restart_card(state, reader, &key))
        @if let Some(explained) = explained { (placement::waiting(reader, explained)) }
        @if let Some(deployment) = deployment { (deployments::card(state, reader, deployment, true)) }
        @else {
            @if let Some(alloc) = failed { section .card.bad { (failure(state, reader, alloc)) } }
            (instances(state, job, &allocs))
        }
        (taken_back(state, job))
        h2 { "Groups" }
        (groups(state, reader, job))
        @if job.is_periodic() || job.is_parameterized() {
            (launches::outcomes(state, job))
            h2 { "Launched jobs" }
            (jobs::children(state, reader, question, &key))
        } @else {
            h2 { "Allocations" }
            (alloc_table(state, reader, question, Of::Job, &allocs))
        }
    }
}

/// The allocations that make up the job now: those that nothing has replaced, and that nobody has stopped.
fn instances(state: &State, job: &Job, allocs: &[&Arc<Alloc>]) -> Markup {
    let is_current = |alloc: &Alloc| {
        alloc.next.is_none()
            && !alloc.desired.is_terminal()
            && (!alloc.is_terminal() || alloc.job.version == job.version)
    };
    let current: Vec<&Alloc> =
        allocs.iter().map(|alloc| &***alloc).filter(|alloc| is_current(alloc)).collect();
    let counts = counts(state, job);
    html! {
        @if !current.is_empty() {
            section #instances .card {
                h2 {
                    @if job.kind().is_batch() && counts.running == 0 { (counts.complete) " complete" }
                    @else { (counts.running) " of " (counts.wanted) " running" }
                }
                (blocks(current.into_iter().map(|alloc| (alloc, of_alloc(state, alloc))), counts.queued))
            }
        }
    }
}

/// The deployment before this version, if it failed: after a revert nothing else on the page tells of it.
fn taken_back(state: &State, job: &Job) -> Markup {
    let key = job.key();
    let failed = state.deployments_of_job(&key).find(|one| {
        one.status == DeploymentStatus::Failed
            && one.job_version + 1 == job.version
            && one.job_create_index == job.create_index
    });
    html! {
        @if let Some(one) = failed {
            p .card {
                "The deployment of version " (one.job_version) " failed " (when(one.modify_time)) ": " (one.description) ". "
                a href={ (job_path(&key)) "/deployments?id=" (one.id) } { "What failed?" }
            }
        }
    }
}

/// Renders an allocation's failure, with the last lines of its log.
pub(super) fn failure(state: &State, reader: &Reader<'_>, alloc: &Alloc) -> Markup {
    let retry = state.eval(alloc.followup_eval).filter(|eval| {
        alloc.next.is_none() && eval.status == EvalStatus::Pending && !eval.wait_until.is_never()
    });
    let task = crashed_task(alloc).filter(|_| reader.may_read_logs(&alloc.job.namespace));
    html! {
        div .title {
            p {
                (shape(Mark::Bad)) (alloc_link(alloc)) " on " (alloc.node_name) ": "
                (failing_check(state, alloc).or_else(|| alloc.trouble()).unwrap_or_else(|| of_alloc(state, alloc).1.to_owned()))
                @if let Some(eval) = retry { ". Next attempt " (when(eval.wait_until)) "." }
            }
            @if let Some(task) = task { div .actions { a .button href={ (task_path(alloc, task)) "/logs" } { "Logs" } } }
        }
        @if let Some(task) = task { (logs::tail(alloc, task)) }
    }
}

/// The job's `ui` block. Links may name the job, its namespace and its region as the environment of a task does.
fn description(reader: &Reader<'_>, job: &Job) -> Markup {
    let values = [
        ("JOB_ID", &*job.id),
        ("JOB_NAME", &job.name),
        ("NAMESPACE", &job.namespace),
        ("REGION", reader.region),
    ];
    let filled = |url: &str| {
        values.iter().fold(url.to_owned(), |url, (name, value)| {
            url.replace(&format!("${{NOMAD_{name}}}"), &encode(value))
        })
    };
    html! {
        @if let Some(ui) = &job.ui {
            (markdown(&ui.description))
            p .facts { @for link in ui.links.iter().filter_map(|link| external_link(&filled(&link.url), &link.label)) { (link) } }
        }
    }
}

fn groups(state: &State, reader: &Reader<'_>, job: &Job) -> Markup {
    const MAX_GROUPS: usize = 200;
    const MAX_PROGRAMS: usize = 3;
    let key = job.key();
    let summary = state.job_summary(&key);
    let rows = html! {
        @for group in job.task_groups.iter().take(MAX_GROUPS) {
            @let counts = summary.and_then(|summary| summary.groups.get(group.name.as_str()).copied()).unwrap_or_default();
            tr id={ "group-" (group.name) } {
                td { a href=(super::job::group_path(&key, &group.name)) { (group.name) } }
                td {
                    @if job.kind().is_system() { "every client" } @else { (group.count) }
                    @if let Some(action) = job_actions::scale(reader, job, group) { " " (action) }
                }
                @if !job.is_parent() {
                    td { (running(state, job, group, &counts)) }
                    td .number { (counts.queued) } td .number { (counts.failed) } td .number { (counts.lost) }
                }
                td .text.minor {
                    @for task in group.tasks.iter().filter(|task| task.lifecycle.is_none()).take(MAX_PROGRAMS) { code { (group::program(task)) } " " }
                }
                td .minor { (group::reserved(group)) }
            }
        }
    };
    // The allocations of a periodic or parameterized job belong to its children.
    let of_allocs: &[&str] = if job.is_parent() { &[] } else { &["Running", "#Waiting", "#Failed", "#Lost"] };
    html! {
        (table(&[&["Group", "Count"], of_allocs, &["~Runs", "~Each reserves"]].concat(), rows))
        @if job.task_groups.len() > MAX_GROUPS { p .muted { "Only the first " (MAX_GROUPS) " groups are shown." } }
    }
}

fn running(state: &State, job: &Job, group: &TaskGroup, summary: &GroupSummary) -> Markup {
    let present =
        [summary.running, summary.starting, summary.unknown, summary.queued].into_iter().map(u64::from).sum();
    let wanted = if job.kind().is_system() { present } else { group.count.unsigned_abs() };
    let counts = Counts {
        wanted,
        running: summary.running.into(),
        unknown: summary.unknown.into(),
        ..Counts::default()
    };
    jobs::running_bar(state, state.work_of(job).allocs().filter(|alloc| *alloc.group == *group.name), counts)
}
