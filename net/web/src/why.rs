//! Reasons for waiting, from what the last evaluation recorded: in the words of the command line.

use api::view::{Metric, NearMiss as NearMissView};
use api::words;
use control::queue::Waiting;
use model::{AllocMetric, JobKey, Lack, NearMiss, WaitReason};
use state::State;

use crate::look::with_clients;

/// Returns the main reason why a job is not placed, with the node that came closest.
pub(crate) fn of_job(state: &State, key: &JobKey) -> Option<String> {
    let evals = state.evals_of_job(key).filter(|eval| !eval.failed.is_empty());
    let eval = evals.max_by_key(|eval| eval.modify_index)?;
    let (group, failed) = eval.failed_group()?;
    Some(of_group(group, failed))
}

/// Returns the main reason why a group was not placed.
pub(crate) fn of_group(group: &str, failed: &AllocMetric) -> String {
    with_clients(&sentence(failed.pass.wait_reason(), Some((group, failed))))
}

/// Returns the main reason why a job of the queue has not started, as a sentence.
#[must_use]
pub fn reason_for_waiting(waiting: &Waiting<'_>) -> String {
    sentence(waiting.reason, waiting.eval.failed_group().map(|(group, failed)| (&**group, failed)))
}

/// A reason that lies in the nodes is told with their numbers, and with the one that came closest.
fn sentence(reason: WaitReason<'_>, failed: Option<(&str, &AllocMetric)>) -> String {
    match failed.filter(|_| is_about_nodes(reason)) {
        Some((group, failed)) => about_nodes(group, failed),
        None => format!("It waits: {reason}"),
    }
}

/// Like [`reason_for_waiting`], for a column that is headed "Reason".
#[must_use]
pub fn brief_reason(waiting: &Waiting<'_>) -> String {
    if is_about_nodes(waiting.reason) { reason_for_waiting(waiting) } else { waiting.reason.to_string() }
}

const fn is_about_nodes(reason: WaitReason<'_>) -> bool {
    matches!(reason, WaitReason::Capacity(_) | WaitReason::Constraint(_) | WaitReason::NoNodes)
}

fn about_nodes(group: &str, failed: &AllocMetric) -> String {
    let pass = &failed.pass;
    let trimmed =
        |miss: &NearMiss| NearMissView { reason: miss.reason.trim_end().to_owned(), ..near_miss(miss) };
    let metric = Metric {
        nodes_evaluated: pass.nodes_evaluated.into(),
        nodes_filtered: pass.nodes_filtered.into(),
        nodes_exhausted: pass.nodes_exhausted.into(),
        nodes_in_pool: pass.nodes_in_pool.into(),
        node_pool: pass.node_pool.to_string(),
        nearest_miss: pass.near_misses.iter().map(trimmed).collect(),
        ..Metric::default()
    };
    let reason = words::main_reason(&metric);
    reason.unwrap_or_else(|| words::why_lines(group, &metric).swap_remove(0))
}

/// Returns a reason and its closest node as the API shows them.
#[must_use]
pub fn near_miss(miss: &NearMiss) -> NearMissView {
    let mut view = NearMissView {
        reason: miss.reason.to_string(),
        exhausted: miss.exhausted,
        nodes: miss.nodes.into(),
        only_reason: miss.only.into(),
        node_id: miss.node.text(),
        node_name: miss.node_name.to_string(),
        detail: miss.detail.as_ref().map(ToString::to_string).unwrap_or_default(),
        ..NearMissView::default()
    };
    match &miss.lack {
        Lack::Short { by, asked, unit } => {
            (view.short, view.asked, view.unit) = (Some(*by), Some(*asked), unit.to_string());
        }
        Lack::Has(value) => view.has = Some(value.to_string()),
        Lack::Unset => view.unset = true,
        Lack::HeldBy(job) => view.held_by = job.to_string(),
        Lack::Without(thing) => view.without = thing.to_string(),
        Lack::Plain => {}
    }
    view
}
