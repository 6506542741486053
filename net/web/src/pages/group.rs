//! A task group: its tasks, volumes, allocations and scaling events.

use maud::{Markup, html};
use model::{GroupAsk, Job, Task, TaskGroup};
use serde_json::Value;
use state::State;

use super::job_actions::scale;
use crate::look::{Of, alloc_table, clock, newest_first, size, table};
use crate::{Question, Reader};

pub(super) fn group(
    state: &State,
    reader: &Reader<'_>,
    question: &Question,
    job: &Job,
    group: &TaskGroup,
) -> Markup {
    let key = job.key();
    let allocs = newest_first(state.allocs_of_job(&key).filter(|alloc| *alloc.group == *group.name));
    let events = state.job_record(&key).and_then(|record| record.scaling.get(group.name.as_str()));
    html! {
        div .title {
            h2 { "Group " (group.name) }
            span .muted { (group.count) " × " (reserved(group)) }
            div .actions { @if let Some(action) = scale(reader, job, group) { (action) } }
        }
        (table(&["Task", "Driver", "Runs", "#CPU", "#Memory", "Lifecycle"], html! { @for task in &group.tasks {
            @let resources = task.resources.clone().unwrap_or_default();
            tr {
                td { (task.name) } td { (task.driver) } td .text { code { (program(task)) } }
                td .number { @if resources.cores > 0 { (resources.cores) " cores" } @else { (resources.cpu) " MHz" } }
                td .number { (resources.memory_mb) " MiB" }
                td { (lifecycle(task)) }
            }
        } }))
        @if !group.volumes.is_empty() {
            h2 { "Volumes" }
            (table(&["Volume", "Type", "Source", "Access"], html! { @for (name, volume) in &group.volumes { tr {
                td { (name) } td { (volume.volume_type) } td { (volume.source) }
                td { @if volume.read_only { "read only" } @else { "read and write" } }
            } } }))
        }
        h2 { "Allocations" }
        (alloc_table(state, reader, question, Of::Job, &allocs))
        @if let Some(events) = events {
            h2 { "Scaling events" }
            (table(&["Time", "Count", "Message"], html! { @for event in events { tr {
                td { (clock(event.time)) }
                td { (event.previous_count) @if let Some(count) = event.count { " → " (count) } }
                td .text { @if event.error { "Error: " } (event.message) }
            } } }))
        }
    }
}

/// The image of a task, or else the beginning of its command line.
pub(super) fn program(task: &Task) -> String {
    const MAX_CHARACTERS: usize = 60;
    if let Some(image) = task.image() {
        return image.to_owned();
    }

    let setting = |name| task.config.as_ref()?.0.get(name);
    let command = ["command", "jar_path", "image_path"].into_iter().find_map(setting);
    let args = setting("args").and_then(Value::as_array).into_iter().flatten();
    let words = command
        .into_iter()
        .chain(args)
        .map(|word| word.as_str().map_or_else(|| word.to_string(), str::to_owned));
    let line = Vec::from_iter(words).join(" ");
    match line.char_indices().nth(MAX_CHARACTERS) {
        Some((end, _)) => format!("{} …", &line[..end]),
        None => line,
    }
}

/// Describes when a task runs relative to the others of its group.
pub(super) fn lifecycle(task: &Task) -> String {
    match &task.lifecycle {
        Some(cycle) if cycle.sidecar => format!("{} sidecar", cycle.hook),
        Some(cycle) => format!("{} task", cycle.hook),
        None => "main task".to_owned(),
    }
}

/// The resources that one allocation of a group reserves.
pub(super) fn reserved(group: &TaskGroup) -> String {
    let ask = GroupAsk::of(group);
    let cpu = if ask.cores > 0 { format!("{} cores", ask.cores) } else { format!("{} MHz", ask.cpu_mhz) };
    let mut devices = String::new();
    for device in group.tasks.iter().flat_map(|task| &task.resources).flat_map(|resources| &resources.devices)
    {
        devices.push_str(&format!(", {} {}", device.total(), device.name));
    }
    format!("{cpu}, {} memory, {} disk{devices}", size(ask.memory_mb), size(ask.disk_mb))
}
