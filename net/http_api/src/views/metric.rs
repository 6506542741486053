//! Placement metrics.

use std::collections::BTreeMap;

use model::{Alloc, AllocMetric, Lack, Name, NearMiss, NodeId, Obstacle};
use schemars::JsonSchema;
use serde::Serialize;

use super::legacy_resources::LegacyResources;
use super::{Id, Text, is_default, non_empty};

type Counts = BTreeMap<Name, u32>;

/// The scheduler's account of a placement. Nomad has neither `Obstacle` nor `NearestMiss`, which explain one that failed.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Metric<'a> {
    allocation_time: u64,
    class_exhausted: Option<&'a Counts>,
    class_filtered: Option<&'a Counts>,
    coalesced_failures: u32,
    constraint_filtered: Option<&'a Counts>,
    dimension_exhausted: Option<&'a Counts>,
    node_pool: &'a str,
    nodes_available: &'a Counts,
    nodes_evaluated: u32,
    nodes_exhausted: u32,
    nodes_filtered: u32,
    nodes_in_pool: u32,
    quota_exhausted: Option<Vec<&'a Name>>,
    resources_exhausted: Option<BTreeMap<&'a str, LegacyResources>>,
    score_meta_data: Option<Vec<NodeScoreMeta>>,
    scores: (),
    #[serde(skip_serializing_if = "Option::is_none")]
    obstacle: Option<Text<Obstacle>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    nearest_miss: Option<Vec<NearestMiss<'a>>>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeScoreMeta {
    #[serde(rename = "NodeID")]
    node_id: Text<NodeId>,
    norm_score: f64,
    scores: BTreeMap<&'static str, f64>,
}

/// One reason with the node that came closest.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NearestMiss<'a> {
    reason: &'a str,
    exhausted: bool,
    nodes: u32,
    only_reason: u32,
    #[serde(rename = "NodeID")]
    node_id: Id,
    node_name: &'a str,
    #[serde(flatten)]
    lack: LackView<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    detail: Option<&'a str>,
}

#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct LackView<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    short: Option<u64>,
    #[serde(rename = "Asked", skip_serializing_if = "Option::is_none")]
    requested: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    unit: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    has: Option<&'a str>,
    #[serde(skip_serializing_if = "is_default")]
    unset: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    held_by: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    without: Option<&'a str>,
}

impl<'a> From<&'a Alloc> for Metric<'a> {
    fn from(alloc: &'a Alloc) -> Self {
        Self::new(&alloc.metrics, alloc.node)
    }
}

/// For a placement that failed.
impl<'a> From<&'a AllocMetric> for Metric<'a> {
    fn from(metric: &'a AllocMetric) -> Self {
        Self::new(metric, NodeId::NONE)
    }
}

impl<'a> Metric<'a> {
    /// A score without a node is that of `own_node`.
    fn new(metric: &'a AllocMetric, own_node: NodeId) -> Self {
        let pass = &metric.pass;
        let counts = |counts: &'a Counts| (!counts.is_empty()).then_some(counts);
        let scores = metric.scores.iter().map(|score| NodeScoreMeta {
            node_id: Text(if score.node.is_none() { own_node } else { score.node }),
            norm_score: score.score,
            scores: score.parts.iter().map(|(part, value)| (part.as_str(), *value)).collect(),
        });

        let failures = u64::from(metric.coalesced_failures) + 1;
        let for_all = |amount: u64| i64::try_from(amount.saturating_mul(failures)).unwrap_or(i64::MAX);
        let exhausted = pass.resources_exhausted.iter().map(|(task, ask)| {
            (&**task, LegacyResources::of_cpu_and_memory(for_all(ask.cpu_mhz), for_all(ask.memory_mb)))
        });

        Self {
            allocation_time: pass.allocation_time,
            class_exhausted: counts(&pass.class_exhausted),
            class_filtered: counts(&pass.class_filtered),
            coalesced_failures: metric.coalesced_failures,
            constraint_filtered: counts(&pass.constraint_filtered),
            dimension_exhausted: counts(&pass.dimension_exhausted),
            node_pool: &pass.node_pool,
            nodes_available: &pass.nodes_available,
            nodes_evaluated: pass.nodes_evaluated,
            nodes_exhausted: pass.nodes_exhausted,
            nodes_filtered: pass.nodes_filtered,
            nodes_in_pool: pass.nodes_in_pool,
            quota_exhausted: non_empty(&pass.quota_exhausted),
            resources_exhausted: non_empty(exhausted),
            score_meta_data: non_empty(scores),
            scores: (),
            obstacle: pass.obstacle.map(Text),
            nearest_miss: non_empty(pass.near_misses.iter().map(NearestMiss::from)),
        }
    }
}

impl<'a> From<&'a NearMiss> for NearestMiss<'a> {
    fn from(miss: &'a NearMiss) -> Self {
        Self {
            reason: &miss.reason,
            exhausted: miss.exhausted,
            nodes: miss.nodes,
            only_reason: miss.only,
            node_id: Id(miss.node.0),
            node_name: &miss.node_name,
            lack: LackView::from(&miss.lack),
            detail: miss.detail.as_deref(),
        }
    }
}

impl<'a> From<&'a Lack> for LackView<'a> {
    fn from(lack: &'a Lack) -> Self {
        let plain = Self::default();
        match lack {
            Lack::Short { by, asked, unit } => {
                Self { short: Some(*by), requested: Some(*asked), unit: Some(unit), ..plain }
            }
            Lack::Has(value) => Self { has: Some(value), ..plain },
            Lack::Unset => Self { unset: true, ..plain },
            Lack::HeldBy(job) => Self { held_by: Some(job), ..plain },
            Lack::Without(thing) => Self { without: Some(thing), ..plain },
            Lack::Plain => plain,
        }
    }
}
