//! Explanation of a missing placement: how many nodes each rule left over, what would help, and every node.

use std::collections::BTreeMap;

use api::view::{ExplainView, GroupExplainedView, Metric, NodeExplainedView};
use api::words;
use maud::{Markup, html};
use model::JobKey;
use state::State;

use super::suggestion;
use crate::look::{Mark, encode, fill, job_path, many, shape, with_clients};
use crate::{Question, ROWS, Reader};

/// Cells in the grids of all groups together.
const CELLS: usize = 1_000;

/// Returns the number of nodes per group that a job's page shows with their reasons.
#[must_use]
pub fn explained_nodes(state: &State, question: &Question, key: &JobKey) -> usize {
    if question.view() != "placement" {
        return 0;
    }
    let groups = state.job(key).map_or(1, |job| job.task_groups.len().max(1));
    (CELLS / groups).max(ROWS)
}

/// Tells whether a group waits that no node takes now.
pub(super) fn says_why(explained: &ExplainView) -> bool {
    explained.groups.iter().any(|group| group.queued.unwrap_or(0) > 0 && group.node_id.is_empty())
}

/// Renders the summary of waiting groups: the reason and the smallest changes.
pub(super) fn waiting(reader: &Reader<'_>, explained: &ExplainView) -> Markup {
    let key = &job_key(explained);
    let waiting = explained.groups.iter().filter(|group| {
        group.queued.unwrap_or(0) > 0 && group.node_id.is_empty() && group.dependencies.is_empty()
    });
    html! {
        @for group in waiting {
            section .card.wait aria-label=(format!("Why group {} waits", group.group)) {
                h2 {
                    (shape(Mark::Wait)) "Group " (group.group) " is waiting: " (placed(explained, group))
                }
                p { (with_clients(&words::nowhere(&explained.kind, group))) ". One allocation asks for " (words::ask(group)) "." }
                (reasons(group))
                (changes(reader, key, group))
                p {
                    a href=(format!("{}/placement?group={}", job_path(key), encode(&group.group))) {
                        "Show the reason for every client"
                    }
                }
            }
        }
    }
}

/// The whole answer of the scheduler, group by group.
pub(super) fn placement(reader: &Reader<'_>, question: &Question, explained: Option<&ExplainView>) -> Markup {
    let Some(explained) = explained else {
        return html! { p .none { "No placement information is available." } };
    };
    let chosen = question.text("group");
    let groups: Vec<_> =
        explained.groups.iter().filter(|one| chosen.is_empty() || one.group == chosen).collect();
    html! {
        @for group in groups {
            section {
                h2 {
                    "Group " (group.group) ": " (placed(explained, group)) @if let Some(queued @ 1..) = group.queued {
                        ", " (queued) " waiting"
                    }
                }
                p {
                    "One more allocation asks for " (words::ask(group)) ". "
                    @if group.node_id.is_empty() { (with_clients(&words::nowhere(&explained.kind, group))) "." }
                    @else { "It would go to " (node(group_node(group), reader)) "." }
                }
                @if !group.preempted.is_empty() {
                    p { "It would preempt " (group.preempted.len()) " allocations of lower priority there." }
                }
                @if let Some(usage) = words::device_use(&group.gpus) { p { "GPUs of the clients checked: " (usage) "." } }
                (sieve(group))
                (changes(reader, &job_key(explained), group))
                (grid(reader, group))
                (nodes(reader, group))
            }
        }
        @if explained.groups_left_out > 0 { p .muted { (explained.groups_left_out) " more groups are not shown." } }
    }
}

fn job_key(explained: &ExplainView) -> JobKey {
    JobKey::new(explained.namespace.as_str(), explained.job_id.as_str())
}

fn placed(explained: &ExplainView, group: &GroupExplainedView) -> String {
    let everywhere = matches!(explained.kind.as_str(), "system" | "sysbatch");
    let placed = if everywhere {
        format!("{} placed", group.live.unwrap_or(0))
    } else {
        format!("{} of {} placed", group.live.unwrap_or(0), group.count.unwrap_or(0))
    };
    if let Some(complete @ 1..) = group.complete { format!("{placed}, {complete} complete") } else { placed }
}

/// The reasons with the node that came closest to each.
fn reasons(group: &GroupExplainedView) -> Markup {
    html! {
        @if !group.metric.nearest_miss.is_empty() {
            ul .reasons { @for miss in &group.metric.nearest_miss { li { (with_clients(&words::near_reason(miss))) } } }
        }
    }
}

/// The nodes that each rule removed. Those removed for being like an earlier one are not counted by rule, so the rules are then one step.
fn rules(filtered: &BTreeMap<String, u64>) -> Vec<(String, u64)> {
    let named: Vec<&str> =
        filtered.keys().map(|rule| rule.trim()).filter(|rule| *rule != Metric::SAME_CLASS).collect();
    if named.is_empty() || !filtered.contains_key(Metric::SAME_CLASS) {
        return filtered.iter().map(|(rule, nodes)| (rule.trim().to_owned(), *nodes)).collect();
    }
    vec![(named.join(" and "), filtered.values().sum())]
}

/// Renders the number of nodes left after each kind of rule.
fn sieve(group: &GroupExplainedView) -> Markup {
    let metric = &group.metric;
    let rules = rules(&metric.constraint_filtered)
        .into_iter()
        .map(|(rule, nodes)| (format!("left after {rule}"), nodes));
    let room = metric.dimension_exhausted.iter().map(|(dimension, nodes)| {
        (
            format!(
                "left after {}",
                words::device_reason(dimension).map_or(dimension.as_str(), |_| "busy devices")
            ),
            *nodes,
        )
    });
    let steps = rules.chain(room).scan(metric.nodes_evaluated, |left, (text, nodes)| {
        *left = left.saturating_sub(nodes);
        Some((*left, text))
    });
    let pool = if metric.node_pool.is_empty() { "default" } else { &metric.node_pool };
    html! {
        ol .sieve {
            li { b { (metric.nodes_in_pool) } " ready in node pool " (pool) }
            li { b { (metric.nodes_evaluated) } " in the job's datacenters" }
            @for (left, text) in steps.take(ROWS) { li .empty[left == 0] { b { (left) } " " (text) } }
        }
        (reasons(group))
    }
}

/// Renders the changes that would let the group be placed, smallest first.
fn changes(reader: &Reader<'_>, key: &JobKey, group: &GroupExplainedView) -> Markup {
    html! {
        @if group.node_id.is_empty() && !group.changes.is_empty() {
            h3 { "What would make it fit, smallest change first" }
            ol .changes { @for change in &group.changes { li {
                (with_clients(&words::change_text(change, words::short_id))) " "
                @if let Some(address) = suggestion::address(key, &group.group, change) {
                    @if reader.can("submit-job", &key.namespace) { a .button href=(address) { "Try" } }
                } @else if !change.node_id.is_empty() && reader.may(crate::Right::ReadNodes) {
                    a .button href={ "/ui/clients/" (encode(&change.node_id)) } { "Show" }
                }
            } } }
        } @else if group.node_id.is_empty() && group.metric.nodes_evaluated > 0 && group.live.unwrap_or(0) == 0 {
            p { "No single change would make it fit." }
        }
    }
}

fn group_node(group: &GroupExplainedView) -> (&str, &str) {
    (&group.node_id, &group.node_name)
}

fn node((id, name): (&str, &str), reader: &Reader<'_>) -> Markup {
    html! {
        @if reader.may(crate::Right::ReadNodes) { a href=(format!("/ui/clients/{}", encode(id))) { (name) } } @else {
            (name)
        }
    }
}

/// More nodes than the table holds, as cells below the reason that stopped them.
fn grid(reader: &Reader<'_>, group: &GroupExplainedView) -> Markup {
    if group.nodes.len() <= ROWS {
        return html! {};
    }
    let mut by_reason: BTreeMap<Option<&str>, Vec<&NodeExplainedView>> = BTreeMap::new();
    for one in &group.nodes {
        by_reason.entry((one.verdict != "scored").then_some(one.reason.trim())).or_default().push(one);
    }
    let (shown, sees_nodes) = (group.nodes.len() as u64, reader.may(crate::Right::ReadNodes));
    html! {
        div .columns { @for (reason, nodes) in &by_reason {
            @let mark = if reason.is_some() { Mark::Bad } else { Mark::Ok };
            div .map {
                h3 { (reason.map_or("Fits", |reason| words::device_reason(reason).unwrap_or(reason))) ": " (many(nodes.len() as u64, "client")) }
                @for one in nodes {
                    @let href = sees_nodes.then(|| format!("/ui/clients/{}", encode(&one.node_id)));
                    a .cell.l0 href=[href] title=(one.node_name) aria-label=(one.node_name) tabindex="-1" { (shape(mark)) }
                }
            }
        } }
        @if shown < group.nodes_total { p .muted { "The " (shown) " closest of " (group.nodes_total) " clients are drawn." } }
    }
}

/// The nodes, those that would take it first, with how full they would be or what they lack.
fn nodes(reader: &Reader<'_>, group: &GroupExplainedView) -> Markup {
    let shown = group.nodes.len().min(ROWS) as u64;
    html! {
        @if shown > 0 {
            div .scroll { table {
                thead {
                    tr { th { "Client" } th { "Fits" } th { "CPU" } th { "Memory" } th { "Disk" } th .number { "Of this group" } }
                }
                tbody { @for one in group.nodes.iter().take(ROWS) { (row(reader, one)) } }
            } }
            @if group.scores_device_loss { p .muted { (with_clients(words::DEVICE_LOSS_NOTE)) "." } }
            @if shown < group.nodes_total {
                p .muted { "The " (shown) " closest of " (group.nodes_total) " clients are listed." }
            }
        }
    }
}

fn row(reader: &Reader<'_>, one: &NodeExplainedView) -> Markup {
    let takes = one.verdict == "scored";
    let mut lacks: Vec<String> = one.lacks.iter().map(words::lack).collect();
    if lacks.is_empty() && !takes {
        lacks.push(one.reason.clone());
    }
    let amount = |amount: &api::view::AmountView| fill(amount.used, amount.has);
    html! {
        tr {
            td { (node((&one.node_id, &one.node_name), reader)) }
            td .main {
                @if takes { (shape(Mark::Ok)) "yes" @if one.chosen { ", the best" } }
                @else { (shape(Mark::Bad)) (lacks.join("; ")) }
                @if let Some(loss) = words::device_loss(one) { "; it " (loss) }
                @if let Some(usage) = words::device_use(&one.gpus) { div .muted { "GPUs: " (usage) } }
            }
            td { (amount(&one.fill.cpu)) } td { (amount(&one.fill.memory)) } td { (amount(&one.fill.disk)) }
            td .number { (one.group_allocs) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_like_one_that_was_ruled_out_count_for_its_rule() {
        let counted = |pairs: [(&str, u64); 2]| pairs.map(|(rule, nodes)| (rule.to_owned(), nodes));
        let alike = counted([("gpu = 1", 1), ("computed class ineligible", 299)]);
        assert_eq!(rules(&BTreeMap::from(alike)), [("gpu = 1".to_owned(), 300)]);
        let apart = counted([("gpu = 1", 1), ("rack = r1", 2)]);
        assert_eq!(rules(&BTreeMap::from(apart.clone())), apart);
    }
}
