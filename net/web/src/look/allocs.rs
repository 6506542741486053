//! Lists of allocations: the same columns wherever they are.

use std::cmp::Reverse;
use std::sync::Arc;

use maud::{Markup, Render, html};
use model::Alloc;
use serde_json::json;
use state::State;

use super::{Action, List, Mark, alloc_link, job_link, node_link, of_alloc, task_path, usage_bars};
use crate::condition::{crashed_task, failing_check, holdup};
use crate::{Question, Reader, Record, Right};

/// The subject of the list, which need not be repeated in every row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Of {
    /// A job.
    Job,
    /// A node.
    Node,
    /// Something that spans jobs and nodes.
    Other,
}

/// Orders allocations: those that are to run first, then the newest.
pub(crate) fn newest_first<'a>(allocs: impl Iterator<Item = &'a Arc<Alloc>>) -> Vec<&'a Arc<Alloc>> {
    let mut allocs: Vec<_> = allocs.collect();
    allocs.sort_by_key(|alloc| (alloc.is_terminal(), Reverse(alloc.create_index), alloc.index, alloc.id));
    allocs
}

/// Describes the problem of an allocation that fails, was restarted or cannot start; none for one that ended normally.
fn why(state: &State, alloc: &Alloc, mark: Mark) -> Option<String> {
    let restarted = || alloc.tasks.values().any(|task| task.restarts > 0);
    let concerns = mark == Mark::Bad || (matches!(mark, Mark::Ok | Mark::Busy) && restarted());
    if concerns { failing_check(state, alloc).or_else(|| alloc.trouble()) } else { holdup(alloc) }
}

/// A table of allocations with its pages.
pub(crate) fn alloc_table(
    state: &State,
    reader: &Reader<'_>,
    question: &Question,
    of: Of,
    allocs: &[&Arc<Alloc>],
) -> Markup {
    let sees_nodes = reader.may(Right::ReadNodes);
    let may_stop = allocs
        .iter()
        .any(|alloc| !alloc.is_terminal() && reader.can("alloc-lifecycle", &alloc.job.namespace));
    let name = |alloc: &Alloc| {
        html! {
            (alloc_link(alloc)) @if alloc.is_canary() { " " span .tag { "canary" } }
            @if reader.may_read_logs(&alloc.job.namespace) && let Some(task) = main_task(alloc) {
                " " a .aside href={ (task_path(alloc, task)) "/logs" } { "Logs" }
            }
            @if let Some(text) = why(state, alloc, of_alloc(state, alloc).0) { span .why title=(text) { (text) } }
        }
    };
    List::new(question, "allocations", allocs, |alloc| alloc.id.to_string())
        .records(reader, |alloc| Record::Alloc(alloc))
        .status(|alloc| of_alloc(state, alloc))
        .column("Allocation", |alloc| alloc.id.to_string(), |alloc| name(alloc))
        .wide()
        .column("Job", |alloc| &alloc.job.id, |alloc| job_link(&alloc.job_key(), &alloc.job.name))
        .menu()
        .only_if(of != Of::Job)
        .column("Group", |alloc| &*alloc.group, |alloc| html! { (alloc.group) "[" (alloc.index) "]" })
        .menu()
        .minor()
        .column(
            "Client",
            |alloc| &*alloc.node_name,
            |alloc| node_link(alloc.node, &alloc.node_name, sees_nodes),
        )
        .menu()
        .minor()
        .only_if(of != Of::Node)
        .column("CPU, memory", |_| "", |alloc| usage_bars(state, alloc))
        .minor()
        .number("Version", |alloc| alloc.job.version)
        .minor()
        .time("Modified", |alloc| alloc.modify_time)
        .minor()
        .selectable(html! { @if may_stop { (bulk_actions()) } }, |alloc| {
            [alloc.id.to_string(), alloc.job.namespace.clone(), alloc.name()]
        })
        .render()
}

/// The task whose log is most likely wanted: one that crashed, or else the first main task.
pub(crate) fn main_task(alloc: &Alloc) -> Option<&str> {
    let main = || {
        alloc.task_group()?.tasks.iter().find(|task| task.lifecycle.is_none()).map(|task| task.name.as_str())
    };
    crashed_task(alloc).or_else(main)
}

fn bulk_actions() -> Markup {
    let restart = Action::post("Restart", "/v1/client/allocation/{id}/restart")
        .body(json!({}))
        .confirm("Restart the running tasks of the selected allocations?")
        .for_selection("alloc restart -namespace {namespace} {id}");
    let stop = Action::post("Reschedule", "/v1/allocation/{id}/stop")
        .confirm("Stop the selected allocations? Their jobs replace them.")
        .for_selection("alloc stop -namespace {namespace} {id}");
    html! { (restart) (stop.dangerous()) }
}
