//! Explained placements: each node's verdict, best first, and what would help.
//!
//! Limits: a page of nodes, [`Shown::nodes`] of each group.

use api::view::{
    AmountView, AskView, DeviceAskView, FillView, GroupExplainedView, LackView, NodeExplainedView,
    UnmetDependency,
};
use model::{DeviceAsk, Lack, NodeId, Share};
use scheduler::{DeviceSurvey, DeviceUse, Fill, GroupExplained, NodeExplained, NodeVerdict, Reason};
use state::Snapshot;

use super::devices::device_use;
use super::explain_change::change_view;
use super::explain_metric::metric_view;

/// The selection of nodes to show.
#[derive(Clone, Debug)]
pub struct Shown {
    /// Name, id or beginning of the id of the only ones; empty for all.
    pub node: String,
    /// Nodes that are left out at the beginning.
    pub skip: usize,
    /// Nodes that are shown.
    pub nodes: usize,
}

/// Tells whether the caller may be told of a job, by its namespace.
pub type MaySee<'a> = &'a dyn Fn(&str) -> bool;

/// Explains one group, without the counts of its allocations.
#[must_use]
pub fn group_explained(
    state: &Snapshot,
    group: &GroupExplained,
    shown: &Shown,
    may_see: MaySee<'_>,
) -> GroupExplainedView {
    let survey = DeviceSurvey::new(state);
    let gpus = |node: &NodeExplained| state.node(node.node).map(|node| survey.gpus(node)).unwrap_or_default();

    let ranked = ranked(group);
    let total = ranked.len();
    let wanted = |node: &NodeExplained| {
        shown.node.is_empty() || *node.name == *shown.node || node.node.to_string().starts_with(&shown.node)
    };
    let nodes = ranked.into_iter().filter(|(_, node)| wanted(node)).skip(shown.skip).take(shown.nodes);
    let dependencies = group.dependencies.iter().map(|dependency| UnmetDependency {
        task_group: dependency.group.to_string(),
        failed: dependency.failed,
        description: dependency.to_string(),
    });

    let mut metric = metric_view(&group.pass);
    if let Some(node) = group.awaited_home {
        metric.obstacle = format!(
            "its data is on {}, which is full until allocations there have stopped",
            name_of(state, node)
        );
    }

    GroupExplainedView {
        group: group.group.to_string(),
        ask: ask(group),
        gpus: device_use(group.nodes.iter().map(gpus).sum()),
        scores_device_loss: group.nodes.iter().any(|node| node.device_loss.is_some()),
        tied_nodes: tied_nodes(group) as u64,
        metric,
        node_id: group.best.map_or_else(String::new, |id| id.to_string()),
        node_name: group.best.map_or_else(String::new, |id| name_of(state, id)),
        preempted: group.evicted.iter().map(ToString::to_string).collect(),
        changes: group.changes.iter().map(|change| change_view(state, change, may_see)).collect(),
        dependencies: dependencies.collect(),
        nodes: nodes.map(|(rank, node)| node_explained(group, rank, node, gpus(node))).collect(),
        nodes_total: total as u64,
        ..GroupExplainedView::default()
    }
}

fn ask(GroupExplained { ask, devices, .. }: &GroupExplained) -> AskView {
    let device = |ask: &DeviceAsk| DeviceAskView { name: ask.name.clone(), amount: ask.total().as_f64() };
    AskView {
        cpu: ask.cpu_mhz,
        cores: ask.cores.into(),
        memory_mb: ask.memory_mb,
        disk_mb: ask.disk_mb,
        mbits: ask.mbits,
        devices: devices.iter().map(device).collect(),
    }
}

fn score(node: &NodeExplained) -> Option<f64> {
    match &node.verdict {
        NodeVerdict::Scored(score) => Some(score.score),
        NodeVerdict::Filtered(_) | NodeVerdict::Exhausted(_) => None,
    }
}

/// Counts the other nodes that have the score of the chosen one.
fn tied_nodes(group: &GroupExplained) -> usize {
    let Some(best) = group.nodes.iter().find(|node| Some(node.node) == group.best).and_then(score) else {
        return 0;
    };
    group.nodes.iter().filter_map(score).filter(|score| score.total_cmp(&best).is_eq()).count() - 1
}

/// The nodes in the order in which they would be used, with their rank; those that may not be used behind, the
/// nearest misses first.
fn ranked(group: &GroupExplained) -> Vec<(Option<usize>, &NodeExplained)> {
    let mut nodes: Vec<&NodeExplained> = group.nodes.iter().collect();
    nodes.sort_by(|left, right| match (score(left), score(right)) {
        (Some(a), Some(b)) => b
            .total_cmp(&a)
            .then_with(|| (Some(right.node) == group.best).cmp(&(Some(left.node) == group.best))),
        (Some(_), None) => std::cmp::Ordering::Less,
        (None, Some(_)) => std::cmp::Ordering::Greater,
        (None, None) => left.distance.cmp(&right.distance),
    });
    let rank = |(at, node): (usize, _)| (score(node).map(|_| at + 1), node);
    nodes.into_iter().enumerate().map(rank).collect()
}

fn node_explained(
    group: &GroupExplained,
    rank: Option<usize>,
    node: &NodeExplained,
    gpus: DeviceUse,
) -> NodeExplainedView {
    let (verdict, reason, scores) = match &node.verdict {
        NodeVerdict::Scored(score) => ("scored", "", Some(score.parts.iter())),
        NodeVerdict::Filtered(reason) => ("filtered", reason.as_str(), None),
        NodeVerdict::Exhausted(reason) => ("exhausted", reason.as_str(), None),
    };
    NodeExplainedView {
        node_id: node.node.to_string(),
        node_name: node.name.to_string(),
        rank: rank.map(|rank| rank as u64),
        chosen: group.best == Some(node.node),
        group_allocs: node.of_group.into(),
        fill: fill(group, &node.fill),
        lacks: node.lacks.iter().map(|(reason, lack)| lacking(node, reason, lack)).collect(),
        gpus: device_use(gpus),
        device_loss: node.device_loss,
        verdict: verdict.to_owned(),
        reason: reason.to_owned(),
        norm_score: score(node),
        scores: scores
            .into_iter()
            .flatten()
            .map(|(part, value)| (part.as_str().to_owned(), *value))
            .collect(),
    }
}

/// Renders one shortcoming of a node.
fn lacking(node: &NodeExplained, reason: &Reason, lack: &Lack) -> LackView {
    let detail = node.device_shortage.as_deref().filter(|_| reason.is_about_devices()).unwrap_or("");
    let plain = LackView { reason: reason.to_string(), detail: detail.to_owned(), ..LackView::default() };
    match lack {
        Lack::Short { by, asked, unit } => {
            LackView { short: Some(*by), asked: Some(*asked), unit: unit.to_string(), ..plain }
        }
        Lack::Has(value) => LackView { has: Some(value.to_string()), ..plain },
        Lack::Unset => LackView { unset: true, ..plain },
        Lack::HeldBy(job) => LackView { held_by: job.to_string(), ..plain },
        Lack::Without(thing) => LackView { without: thing.to_string(), ..plain },
        Lack::Plain => plain,
    }
}

/// Renders a node's capacity and usage, with the new allocation counted separately.
fn fill(group: &GroupExplained, fill: &Fill) -> FillView {
    let of = |has, used, requested| AmountView { has, used, asked: Some(requested) };
    let (has, used, ask) = (&fill.has, &fill.used, &group.ask);

    // `Devices` has whole numbers, which older commands rely on. `DeviceFill` is exact with shares too.
    let (devices, devices_used) = fill.devices;
    let requested: Share = group.devices.iter().map(DeviceAsk::total).sum();
    let device_fill = (devices > Share::ZERO).then(|| (devices_used + requested).as_f64() / devices.as_f64());

    FillView {
        cpu: of(has.cpu_mhz, used.cpu_mhz, ask.cpu_mhz),
        memory: of(has.memory_mb, used.memory_mb, ask.memory_mb),
        disk: of(has.disk_mb, used.disk_mb, ask.disk_mb),
        network: of(fill.mbits.0, fill.mbits.1, ask.mbits),
        devices: of(devices.ceil(), devices_used.ceil(), requested.ceil()),
        device_fill,
        ports: fill.ports.into(),
        cores: fill.cores.into(),
        allocs: fill.allocs.into(),
    }
}

pub(super) fn name_of(state: &Snapshot, id: NodeId) -> String {
    state.node(id).map_or_else(|| id.to_string(), |node| node.name.to_string())
}
