//! Resource usage: the places for charts and bars, which the script fills from the client that has the readings.

use maud::{Markup, html};
use model::{Alloc, ClientStatus, GroupAsk, Node, Task, USAGE_HISTORY_ATTRIBUTE};
use state::State;

use super::encode;

/// Charts of an allocation, or of one of its tasks, against what is reserved.
pub(crate) fn alloc_charts(state: &State, alloc: &Alloc, task: Option<&Task>) -> Markup {
    let group = alloc.task_group().map(GroupAsk::of).unwrap_or_default();
    let limits = match task.and_then(|task| task.resources.as_ref()) {
        Some(own) => (own.cpu.unsigned_abs(), own.memory_mb.unsigned_abs()),
        None => (group.cpu_mhz, group.memory_mb),
    };
    let task = task.map(|task| task.name.as_str());
    let query = task.map(|task| format!("?task={}", encode(task))).unwrap_or_default();
    let live = (alloc.client == ClientStatus::Running)
        .then(|| format!("/v1/client/allocation/{}/stats{query}", alloc.id));
    charts(live, series_of(state, alloc), task, limits, "reserved")
}

/// Charts of a client's host, against its capacity in MHz and MiB.
pub(crate) fn host_charts(node: &Node, capacity: (u64, u64)) -> Markup {
    let series = keeps_usage(node).then(|| format!("/v1/client/usage?node_id={}", node.id));
    charts(Some(format!("/v1/client/stats?node_id={}", node.id)), series, None, capacity, "capacity")
}

/// Bars of the CPU and memory that a running allocation uses, for its row in a list.
pub(crate) fn usage_bars(state: &State, alloc: &Alloc) -> Markup {
    let series = series_of(state, alloc).filter(|_| alloc.client == ClientStatus::Running);
    let Some(series) = series else { return html! {} };
    let reserved = alloc.task_group().map(GroupAsk::of).unwrap_or_default();
    html! {
        span .usage-bars data-widget="usageBars" data-series=(series) {
            meter aria-label="CPU in use" max=(reserved.cpu_mhz) {} meter aria-label="Memory in use" max=(reserved.memory_mb) {}
        }
    }
}

fn keeps_usage(node: &Node) -> bool {
    node.attributes.contains_key(USAGE_HISTORY_ATTRIBUTE)
}

fn series_of(state: &State, alloc: &Alloc) -> Option<String> {
    state.node(alloc.node).filter(|node| keeps_usage(node))?;
    let job = if alloc.job.parent_id.is_empty() { &alloc.job.id } else { &alloc.job.parent_id };
    let (namespace, job) = (encode(&alloc.job.namespace), encode(job));
    Some(format!(
        "/v1/client/usage/tasks?node_id={}&namespace={namespace}&job={job}&alloc={}",
        alloc.node, alloc.id
    ))
}

fn charts(
    live: Option<String>,
    series: Option<String>,
    task: Option<&str>,
    (cpu, memory): (u64, u64),
    limit: &str,
) -> Markup {
    let charts = [("cpu", "CPU", cpu, "MHz"), ("memory", "Memory", memory, "MiB"), ("gpu", "GPU", 100, "%")];
    html! {
        @if live.is_some() || series.is_some() {
            section #usage data-widget="usage" data-live=[live] data-series=[&series] data-task=[task] {
                div .title.spaced {
                    h2 { "Usage" } output .muted {}
                    @if series.is_some() {
                        div .actions { select aria-label="Time range" {
                            option value="3600" { "Last hour" } option value="21600" { "Last 6 hours" } option value="86400" { "Last day" }
                        } }
                    }
                }
                div .charts { @for (measure, name, most, unit) in charts {
                    div .figure data-measure=(measure) data-limit=(most) data-unit=(unit) hidden[measure == "gpu"] {
                        span .muted { (name) @if most > 0 && measure != "gpu" { ", " (limit) " " (most) " " (unit) } }
                        b { "–" }
                        svg .chart role="img" aria-label={ (name) " over time" } {}
                    }
                } }
            }
        }
    }
}
