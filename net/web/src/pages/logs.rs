//! Logs of tasks and agents. The lines come from the agent that has them, as text, and pass through no page.
//!
//! Limits: at most [`MAX_INSTANCES`] allocations are shown together.

use maud::{Markup, html};
use model::{Alloc, Job};
use serde_json::json;
use state::State;

use crate::look::{Mark, alloc_link, encode, field, main_task, newest_first, of_alloc};
use crate::{Question, Reader, Right};

const MAX_INSTANCES: usize = 10;
const MAX_GROUPS: usize = 50;
/// Bytes that are shown at a time when a log is paged through.
const WINDOW: u64 = 32 << 10;

fn source(alloc: &Alloc, task: &str) -> String {
    format!("/v1/client/fs/logs/{}?task={}", alloc.id, encode(task))
}

/// The log of one of a job's tasks (`task`), in the allocation that is most likely wanted: a failing one, or else the newest.
pub(super) fn of_job(state: &State, reader: &Reader<'_>, question: &Question, job: &Job) -> Markup {
    let allocs = likely_first(state, job);
    let of_group = |group: &str| allocs.iter().copied().find(|alloc| &*alloc.group == group);
    let mut tasks: Vec<(String, &Alloc, &str)> = Vec::new();
    for alloc in job.task_groups.iter().take(MAX_GROUPS).filter_map(|group| of_group(&group.name)) {
        let own = alloc.task_group().into_iter().flat_map(|group| &group.tasks);
        tasks.extend(own.map(|task| (task_name(alloc, &task.name), alloc, task.name.as_str())));
    }

    let likely =
        allocs.first().and_then(|alloc| Some(task_name(alloc, main_task(alloc)?))).unwrap_or_default();
    let find = |wanted: &str| tasks.iter().find(|(name, ..)| name == wanted);
    let Some((chosen, alloc, task)) = find(question.text("task")).or_else(|| find(&likely)).or(tasks.first())
    else {
        return html! { p .none { "The job has no allocations whose logs could be shown." } };
    };

    html! {
        div .title {
            nav .chips aria-label="Tasks" {
                @for (name, ..) in &tasks { a href=(question.with("task", name)) aria-current=[(name == chosen).then_some("true")] { (name) } }
            }
            span .muted { "Allocation " (alloc_link(alloc)) " on " (alloc.node_name) }
        }
        (logs(state, reader, question, alloc, task))
    }
}

fn task_name(alloc: &Alloc, task: &str) -> String {
    format!("{}/{task}", alloc.group)
}

/// The allocations of a job or of its newest child: those that fail now, then the newest.
fn likely_first<'a>(state: &'a State, job: &Job) -> Vec<&'a Alloc> {
    let key = job.key();
    let children = state.job_children(&key).filter_map(|key| state.job(key));
    let shown =
        children.max_by_key(|child| child.create_index).map_or_else(|| job.key(), |child| child.key());
    let fails = |alloc: &Alloc| {
        alloc.next.is_none() && !alloc.desired.is_terminal() && of_alloc(state, alloc).0 == Mark::Bad
    };

    let mut allocs: Vec<&Alloc> =
        newest_first(state.allocs_of_job(&shown)).into_iter().map(|alloc| &**alloc).collect();
    allocs.sort_by_key(|alloc| !fails(alloc));
    allocs
}

/// The log of a task: followed at its end, searched (`find`), or paged through (`at`).
pub(super) fn logs(
    state: &State,
    reader: &Reader<'_>,
    question: &Question,
    alloc: &Alloc,
    task: &str,
) -> Markup {
    if !reader.may_read_logs(&alloc.job.namespace) {
        return html! { p .none { "Your token does not allow reading logs in this namespace." } };
    }
    let (find, at) = (question.text("find"), question.text("at").parse::<u64>().ok());
    let streams: &[&str] = match question.text("type") {
        "stderr" => &["stderr"],
        kind if kind == "stdout" || at.is_some() => &["stdout"],
        _ => &["stdout", "stderr"],
    };
    let key = alloc.job_key();
    let others = state
        .allocs_of_job(&key)
        .filter(|one| one.group == alloc.group && one.id != alloc.id && !one.is_terminal());
    let mut allocs: Vec<&Alloc> = std::iter::once(alloc).chain(others.map(|one| &**one)).collect();
    let instances = allocs.len();
    allocs.truncate(if question.text("of") == "all" && at.is_none() { MAX_INSTANCES } else { 1 });
    let describe = |one: &Alloc, stream: &str| {
        json!({
            "url": format!("{}&type={stream}", source(one, task)), "stream": stream,
            "page": format!("{}/logs?type={stream}", crate::look::task_path(one, task)),
            "label": if allocs.len() > 1 { format!("{} ", one.id.short()) } else { String::new() },
        })
    };
    let sources: Vec<_> =
        allocs.iter().flat_map(|one| streams.iter().map(|stream| describe(one, stream))).collect();
    let all = format!("{} of {instances} instances", instances.min(MAX_INSTANCES));
    let window = |label: &str, at: u64| {
        html! { a .button href={ (crate::look::task_path(alloc, task)) "/logs?type=" (streams[0]) "&at=" (at) } { (label) } }
    };
    let kinds = [("", "stdout and stderr"), ("stdout", "stdout"), ("stderr", "stderr")];
    html! {
        div #log-bar .filter {
            form .filter data-input="filter" {
                (field::choice("Stream", "type", question.text("type"), kinds))
                @if instances > 1 { (field::choice("Instances", "of", question.text("of"), [("", "this instance"), ("all", &all)])) }
                (field::search("Find in the whole log", "find", find))
            }
            label .check { input #wrap type="checkbox" checked; "Wrap" }
            div .actions {
                (window("Beginning", 0))
                @if let Some(at) = at {
                    (window("Earlier", at.saturating_sub(WINDOW))) (window("Later", at.saturating_add(WINDOW)))
                    a .button href=(question.with("at", "")) { "Follow" }
                } @else if find.is_empty() {
                    label .check title="Puts the time of arrival before each new line" { input #times type="checkbox"; "Times" }
                    (pause())
                }
                @for stream in streams {
                    button type="button" data-click="download" data-name={ (task) "." (stream) ".log" }
                        data-source={ (source(alloc, task)) "&plain=true&type=" (stream) } { "Save " (stream) }
                }
            }
        }
        div #log data-widget="log" data-sources=(json!(sources)) data-find=(find) data-at=[at] data-window=(WINDOW) { (lines()) }
    }
}

fn pause() -> Markup {
    html! { label .check { input #pause type="checkbox"; "Pause" } }
}

fn lines() -> Markup {
    html! { pre .source.log tabindex="0" role="log" aria-live="off" aria-label="Log" {} output .muted {} }
}

/// The log of an agent from now on; `agent` is `node_id=…` or `server_id=…`.
pub(super) fn monitor(reader: &Reader<'_>, question: &Question, agent: &str) -> Markup {
    if !reader.may(Right::ReadAgents) {
        return html! { p .none { "Your token does not allow reading the logs of agents." } };
    }
    let levels = ["error", "warn", "info", "debug", "trace"];
    let level = levels.into_iter().find(|level| *level == question.text("level")).unwrap_or("info");
    let sources = json!([{ "url": format!("/v1/agent/monitor?{agent}&log_level={level}") }]);
    html! {
        div #log-bar .filter {
            form data-input="filter" { (field::choice("Level", "level", level, levels.map(|level| (level, level)))) }
            (pause())
        }
        div #log data-widget="log" data-sources=(sources) { (lines()) }
    }
}

/// The last lines of a task that failed: of both streams. Fetched again after each event.
pub(super) fn tail(alloc: &Alloc, task: &str) -> Markup {
    let last_event = alloc.tasks.get(task).and_then(|task| task.events.last()).map(|event| event.time.0);
    html! { pre .source.tail data-widget="tail" data-source=(source(alloc, task)) data-event=[last_event] {} }
}
