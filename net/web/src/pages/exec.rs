//! Commands in tasks: the terminal, the choice of a task for it, and the actions that a job defines.
//!
//! Limits: an action runs on at most [`MAX_SESSIONS`] allocations at once. Nothing starts before a button is pressed.

use maud::{Markup, Render, html};
use model::{Alloc, DriverInfo, Job, RunState, Task};
use serde_json::json;
use state::State;

use crate::look::{List, alloc_link, encode, job_api, task_path};
use crate::{Question, Reader};

const MAX_SESSIONS: usize = 20;

/// Tells whether a task runs and the reader may run commands in it.
pub(super) fn is_possible(state: &State, reader: &Reader<'_>, alloc: &Alloc, task: &Task) -> bool {
    is_allowed(state, reader, alloc, task)
        && alloc.tasks.get(&task.name).is_some_and(|task| task.state == RunState::Running)
}

fn is_allowed(state: &State, reader: &Reader<'_>, alloc: &Alloc, task: &Task) -> bool {
    let can = |capability| reader.can(capability, &alloc.job.namespace);
    let reported = state.node(alloc.node).and_then(|node| node.drivers.get(task.driver.as_str()));
    can("alloc-exec") && (!DriverInfo::is_unconfined(&task.driver, reported) || can("alloc-node-exec"))
}

pub(super) fn terminal(state: &State, reader: &Reader<'_>, alloc: &Alloc, task: &Task) -> Markup {
    if !is_allowed(state, reader, alloc, task) {
        return html! { p .none { "Your token does not allow running commands in this task." } };
    }
    let source =
        format!("/v1/client/allocation/{}/exec?task={}&tty=true&screen=true", alloc.id, encode(&task.name));
    html! {
        div #terminal data-widget="terminal" data-source=(source) {
            form .filter {
                input name="command" value="/bin/sh" aria-label="Command" required;
                button .primary { "Connect" }
                output .muted {}
            }
            div .screen role="log" aria-live="off" aria-label="Terminal output" { div {} div {} }
            textarea .unseen aria-label="Terminal input" autocapitalize="off" spellcheck="false" {}
            p .muted { "Shift Tab leaves the terminal." }
        }
    }
}

/// The running tasks of a job in which the reader may run commands.
fn targets<'a>(state: &'a State, reader: &Reader<'_>, job: &Job) -> Vec<(&'a Alloc, &'a Task)> {
    let ids: Vec<_> = state.allocs_of_job(&job.key()).map(|alloc| alloc.id).collect();
    let mut targets = Vec::new();
    for alloc in ids.into_iter().filter_map(|id| state.alloc(id)) {
        let tasks = alloc.task_group().into_iter().flat_map(|group| &group.tasks);
        targets.extend(
            tasks.filter(|task| is_possible(state, reader, alloc, task)).map(|task| (&**alloc, task)),
        );
    }
    targets.sort_by_key(|(alloc, _)| (alloc.group.clone(), alloc.index));
    targets
}

/// Lists where a terminal can be opened; `only` is empty, `group` or `group/task`.
pub(super) fn choose(
    state: &State,
    reader: &Reader<'_>,
    question: &Question,
    job: &Job,
    only: &str,
) -> Markup {
    let mut rows = targets(state, reader, job);
    rows.retain(|(alloc, task)| {
        let named =
            only.is_empty() || only == &*alloc.group || only == format!("{}/{}", alloc.group, task.name);
        named && alloc.id.to_string().starts_with(question.text("allocation"))
    });
    let open = |(alloc, task): &(&Alloc, &Task)| {
        html! { a href={ (task_path(alloc, &task.name)) "/exec" } { "Terminal in " (task.name) } }
    };
    List::new(question, "running tasks", &rows, |(alloc, task)| format!("{}-{}", alloc.id, task.name))
        .column("Task", |row| &row.1.name, open)
        .column("Allocation", |row| row.0.id.to_string(), |row| alloc_link(row.0))
        .text("Group", |row| &row.0.group)
        .text("Client", |row| &row.0.node_name)
        .render()
}

pub(super) fn actions(state: &State, reader: &Reader<'_>, job: &Job) -> Markup {
    let targets = targets(state, reader, job);
    let path = job_api(&job.key(), "/action");
    let sessions = |group: &str, task: &str, action: &str| -> Vec<[String; 2]> {
        let query = format!("task={}&action={}", encode(task), encode(action));
        let session = |alloc: &Alloc| {
            [
                format!("{action} in {} on {}", alloc.name(), alloc.node_name),
                format!("{path}&{query}&allocID={}", alloc.id),
            ]
        };
        let running = targets.iter().filter(|(alloc, one)| &*alloc.group == group && one.name == task);
        running.map(|(alloc, _)| session(alloc)).collect()
    };
    let run = |label: &str, sessions: &[[String; 2]]| {
        html! { button type="button" data-click="runAction" data-sessions=(json!(sessions)) { (label) } }
    };
    html! {
        @for group in &job.task_groups { @for task in &group.tasks { @for action in &task.actions {
            @let all = sessions(&group.name, &task.name, &action.name);
            section .card {
                div .title {
                    h2 { (action.name) } span .muted { (group.name) " › " (task.name) }
                    div .actions {
                        @if !all.is_empty() { (run("Run on one", &all[..1])) }
                        @if all.len() > MAX_SESSIONS { (run(&format!("Run on the first {MAX_SESSIONS}"), &all[..MAX_SESSIONS])) }
                        @else if all.len() > 1 { (run(&format!("Run on all {}", all.len()), &all)) }
                    }
                }
                p .text { code { (action.command) " " (action.args.join(" ")) } }
            }
        } } }
        div #outputs .columns data-widget="" {}
    }
}
