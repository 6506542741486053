//! Logs of tasks and agents. The lines come from the agent that has them, as text, and pass through no page.
//!
//! Limits: at most [`MAX_INSTANCES`] allocations are shown together.

use maud::{Markup, html};
use model::Alloc;
use serde_json::json;
use state::State;

use crate::look::{encode, field};
use crate::{Question, Reader, Right};

const MAX_INSTANCES: usize = 10;
/// Bytes that are shown at a time when a log is paged through.
const WINDOW: u64 = 32 << 10;

fn source(alloc: &Alloc, task: &str) -> String {
    format!("/v1/client/fs/logs/{}?task={}", alloc.id, encode(task))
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
    let window =
        |label: &str, at: u64| html! { a .button href={ "?type=" (streams[0]) "&at=" (at) } { (label) } };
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
