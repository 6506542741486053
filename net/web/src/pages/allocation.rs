//! An allocation: how it is or ended, its resources and checks, and its tasks with their events.

use maud::{Markup, html};
use model::{Alloc, AllocId, RunState, Task, TaskState};
use serde_json::json;
use state::State;

use super::{Missing, activity, evaluations, exec, files, group, logs, missing, services};
use crate::condition::holdup;
use crate::frame::{Section, page};
use crate::look::{
    Action, Mark, alloc_charts, alloc_link, clock, copyable, field, heading, job_link, many, node_link,
    of_alloc, status, table, tabs, task_path, when,
};
use crate::{Page, Question, Reader, Right};

/// The page of an allocation, or the part that the path names: `fs/PATH`, `TASK`, `TASK/logs`, `TASK/fs/PATH`, `TASK/exec`.
///
/// # Errors
/// The allocation or its task does not exist.
pub fn allocation(
    state: &State,
    reader: &Reader<'_>,
    question: &Question,
    id: AllocId,
) -> Result<Page, Missing> {
    let Some(alloc) = state.alloc(id) else {
        let causes = activity::causes(state, reader, id).ok_or(Missing("allocation"))?;
        return Ok(missing::gone(
            state,
            reader,
            Section::Jobs,
            &format!("Allocation {}", id.short()),
            &causes,
        ));
    };
    let tasks = alloc.task_group().map_or(&[][..], |group| &group.tasks);
    let (name, rest) = question.view().split_once('/').unwrap_or((question.view(), ""));
    let (part, path) = rest.split_once('/').unwrap_or((rest, ""));
    let task = tasks.iter().find(|task| task.name == name);
    let (tab, body) = match (task, part) {
        // A part of the path could be the name of a task.
        _ if !question.text("history").is_empty() => {
            let none = || html! { p .none { "The history has no record of this allocation." } };
            ("history", activity::causes(state, reader, id).unwrap_or_else(none))
        }
        (Some(task), "logs") => (part, logs::logs(state, reader, question, alloc, &task.name)),
        (Some(task), "exec") => (part, exec::terminal(state, reader, alloc, task)),
        (Some(_), "fs") => (part, files::files(reader, alloc, &format!("{name}/{path}"))),
        _ if name == "fs" => (name, files::files(reader, alloc, rest)),
        (Some(task), "") => {
            ("", html! { (alloc_charts(state, alloc, Some(task))) (task_card(reader, alloc, task)) })
        }
        (None, _) if name.is_empty() => (
            "",
            html! {
                (facts(state, reader, alloc)) (alloc_charts(state, alloc, None)) (checks(state, alloc))
                @for task in tasks { (task_card(reader, alloc, task)) }
            },
        ),
        _ => return Err(Missing("task")),
    };
    let parts = navigation(state, reader, alloc, tasks, task, tab);
    let main = html! { div #head { (head(state, reader, alloc)) (parts) } (body) };
    Ok(page(state, reader, Section::Jobs, &alloc.name(), &main))
}

/// The tabs, and below them the tasks if there is a choice.
fn navigation(
    state: &State,
    reader: &Reader<'_>,
    alloc: &Alloc,
    tasks: &[Task],
    chosen: Option<&Task>,
    tab: &str,
) -> Markup {
    let Some(task) = chosen.or_else(|| tasks.iter().min_by_key(|task| task.lifecycle.is_some())) else {
        return html! {};
    };
    let (home, namespace) = (format!("/ui/allocations/{}", alloc.id), &alloc.job.namespace);
    let of = |task: &Task, tab: &str| format!("{}/{tab}", task_path(alloc, &task.name));
    let all = [
        Some((home.clone(), "Summary", tab.is_empty())),
        reader.may_read_logs(namespace).then(|| (of(task, "logs"), "Logs", tab == "logs")),
        reader.can("read-fs", namespace).then(|| (format!("{home}/fs"), "Files", tab == "fs")),
        exec::is_possible(state, reader, alloc, task).then(|| (of(task, "exec"), "Terminal", tab == "exec")),
        Some((format!("{home}?history=true"), "Activity", tab == "history")),
    ];
    html! {
        (tabs("Parts of the allocation", all.into_iter().flatten()))
        @if chosen.is_some() && tasks.len() > 1 {
            nav .chips aria-label="Tasks" {
                @for one in tasks { a href=(of(one, tab)) aria-current=[(one.name == task.name).then_some("true")] { (one.name) } }
            }
        }
    }
}

fn head(state: &State, reader: &Reader<'_>, alloc: &Alloc) -> Markup {
    let (mark, word) = of_alloc(state, alloc);
    let name = format!("{} in region {:?}", alloc.name(), reader.region);
    let actions = html! {
        @if reader.can("alloc-lifecycle", &alloc.job.namespace) && !alloc.is_terminal() {
            (Action::post("Restart", format!("/v1/client/allocation/{}/restart", alloc.id))
                .confirm(format!("Restart the running tasks of {name}?"))
                .fields(field::checkbox("Also run finished tasks again", "AllTasks")))
            (Action::post("Reschedule", format!("/v1/allocation/{}/stop", alloc.id))
                .confirm(format!("Stop {name}? Its job starts another allocation in its place."))
                .dangerous())
        }
    };
    html! {
        p .path { a href="/ui/jobs" { "Jobs" } " / " (job_link(&alloc.job_key(), &alloc.job.name)) " / " }
        (heading(&alloc.name(), status(mark, word), actions))
        @if let Some(text) = alloc.trouble().filter(|_| mark != Mark::Done).or_else(|| holdup(alloc)) { p .sentence { (text) } }
        @if !alloc.reason.text().is_empty() { p .muted { (alloc.reason.text()) } }
    }
}

fn facts(state: &State, reader: &Reader<'_>, alloc: &Alloc) -> Markup {
    let related = |title: &str, id: AllocId| {
        let other = state.alloc(id).filter(|one| reader.may(Right::ReadJob(&one.job.namespace)));
        html! { @if let Some(other) = other { dt { (title) } dd { (alloc_link(other)) " on " (other.node_name) } } }
    };
    html! {
        dl .paired {
            dt { "ID" } dd { (copyable(&alloc.id.to_string())) }
            dt { "Client" } dd { (node_link(alloc.node, &alloc.node_name, reader.may(Right::ReadNodes))) }
            dt { "Namespace" } dd { (alloc.job.namespace) }
            dt { "Job version" } dd { (alloc.job.version) @if alloc.is_canary() { ", canary" } }
            dt { "Created" } dd { (when(alloc.create_time)) " by evaluation " (evaluations::link(alloc.eval)) }
            @if let Some(group) = alloc.task_group() { dt { "Reserves" } dd { (group::reserved(group)) } }
            (related("Replaces", alloc.previous)) (related("Replaced by", alloc.next))
            @if let Some(rare) = &alloc.rare {
                (related("Preempted by", rare.preempted_by)) @for id in &rare.preempted { (related("Preempted", *id)) }
            }
            @for port in &alloc.assigned.ports {
                dt { "Port " (port.label) } dd .id { (port.host_ip) ":" (port.value) @if port.to != 0 { " → " (port.to) } }
            }
            @for task in alloc.assigned.exclusive.iter().flat_map(|exclusive| &exclusive.tasks) {
                @for device in &task.devices {
                    dt { "Devices of " (task.task) }
                    dd {
                        @if let Some(share) = device.share { (share.to_string()) " of " }
                        (device.name) @for id in &device.ids { " " span .id { (id) } }
                    }
                }
            }
            @for one in state.services_of_alloc(alloc.id) {
                dt { "Service" } dd { (services::link(&alloc.job.namespace, &one.instance.name)) }
            }
        }
    }
}

/// Health checks with their output, which only the client has.
pub(super) fn checks(state: &State, alloc: &Alloc) -> Markup {
    html! {
        @if !state.services_of_alloc(alloc.id).is_empty() {
            div #checks data-widget="checks" data-source={ "/v1/client/allocation/" (alloc.id) "/checks" } hidden {
                h3 { "Health checks of " (alloc_link(alloc)) }
                (table(&["Status", "Check", "Service", "Output"], html! {}))
            }
        }
    }
}

fn task_actions(reader: &Reader<'_>, alloc: &Alloc, name: &str) -> Markup {
    let call =
        |label: &str, verb: &str| Action::post(label, format!("/v1/client/allocation/{}/{verb}", alloc.id));
    let runs = alloc.tasks.get(name).is_some_and(|task| task.state == RunState::Running);
    html! {
        @if reader.may_read_logs(&alloc.job.namespace) { a .button href={ (task_path(alloc, name)) "/logs" } { "Logs" } }
        @if runs && reader.can("alloc-lifecycle", &alloc.job.namespace) {
            (call("Signal", "signal")
                .body(json!({ "Task": name }))
                .confirm(format!("Send a signal to task {name:?} of {}?", alloc.name()))
                .fields(field::required("Signal", "Signal", "SIGHUP")))
            (call("Restart task", "restart")
                .body(json!({ "TaskName": name }))
                .confirm(format!("Restart task {name:?} of {}?", alloc.name())))
        }
    }
}

fn task_card(reader: &Reader<'_>, alloc: &Alloc, task: &Task) -> Markup {
    let reported = alloc.tasks.get(&task.name);
    html! {
        section .card id={ "task-" (task.name) } {
            div .title {
                h2 { a .plain href=(task_path(alloc, &task.name)) { "Task " (task.name) } }
                (reported.map_or_else(|| status(Mark::Busy, "not reported yet"), state_of))
                div .actions { (task_actions(reader, alloc, &task.name)) }
            }
            @if let Some(state) = reported {
                p .facts {
                    span { (task.driver) " " code { (group::program(task)) } } span { (group::lifecycle(task)) }
                    span { "started " (when(state.started_at)) }
                    @if state.state == RunState::Dead { span { "ended " (when(state.finished_at)) } }
                    span { (many(state.restarts, "restart")) }
                    @for mount in &task.volume_mounts { span { "volume " (mount.volume) " at " code { (mount.destination) } } }
                }
                @if state.has_crashed() && reader.may_read_logs(&alloc.job.namespace) { (logs::tail(alloc, &task.name)) }
                (table(&["Time", "Event", "Description"], html! { @for event in state.events.iter().rev() {
                    @let (kind, text) = (reader.words)(event);
                    tr { td { (clock(event.time)) } td { (kind) } td .text { (text) } }
                } }))
            }
        }
    }
}

fn state_of(task: &TaskState) -> Markup {
    match task.state {
        RunState::Pending if task.has_crashed() => status(Mark::Bad, "waiting to restart"),
        RunState::Pending => status(Mark::Busy, "pending"),
        RunState::Running => status(Mark::Ok, "running"),
        RunState::Dead if task.failed => status(Mark::Bad, "failed"),
        RunState::Dead => status(Mark::Done, "ended"),
    }
}
