//! Placement metrics: counts and filters of one pass over the nodes.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{ExhaustedAsk, LimitKind, NearMiss};
use crate::{Name, NodeId};

/// Counts and filters shared by the placements of one pass.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct PassMetrics {
    /// Pool that was searched.
    pub node_pool: Name,
    /// Nodes looked at.
    pub nodes_evaluated: u32,
    /// Nodes removed by a filter.
    pub nodes_filtered: u32,
    /// Nodes in the pool.
    pub nodes_in_pool: u32,
    /// Ready nodes by datacenter.
    pub nodes_available: BTreeMap<Name, u32>,
    /// Filtered nodes by node class.
    pub class_filtered: BTreeMap<Name, u32>,
    /// Filtered nodes by reason.
    pub constraint_filtered: BTreeMap<Name, u32>,
    /// Nodes without room.
    pub nodes_exhausted: u32,
    /// Nodes without room by node class.
    pub class_exhausted: BTreeMap<Name, u32>,
    /// Nodes without room by what was short.
    pub dimension_exhausted: BTreeMap<Name, u32>,
    /// Each task's request in the dimensions that nodes were short of; only for failed placements.
    pub resources_exhausted: BTreeMap<Name, ExhaustedAsk>,
    /// The reason that each node was not used, and the nodes that came closest; only for failed placements.
    pub near_misses: Vec<NearMiss>,
    /// The exceeded limits of the namespace's quota; only for failed placements.
    pub quota_exhausted: Vec<Name>,
    /// The kind of those limits.
    #[serde(skip_serializing_if = "LimitKind::is_default")]
    pub limit: LimitKind,
    /// A reason for a failed placement that the counts do not show.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<Obstacle>,
    /// Time taken, in nanoseconds.
    pub allocation_time: u64,
}

/// A reason for not placing an allocation that lies in other allocations or jobs rather than in the nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Obstacle {
    /// Too few members of its gang fit.
    Gang {
        /// The members that fit.
        fit: u32,
        /// The members that have to.
        needed: u32,
    },
    /// Another group of its gang does not fit.
    RestOfGang,
    /// Room that it could use is held for a job that is ahead in the queue, or for an instance whose data is there.
    Hold,
    /// Jobs that are ahead in the queue get the free room first.
    Queue,
}

impl std::fmt::Display for Obstacle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Gang { fit, needed } => {
                write!(f, "its gang needs room for {needed} members, and there is room for {fit}")
            }
            Self::RestOfGang => f.write_str("another group of its gang does not fit"),
            Self::Hold => f.write_str(
                "room is held for a job ahead in the queue, or for an instance whose data is there",
            ),
            Self::Queue => f.write_str("jobs that are ahead in the queue go first"),
        }
    }
}

/// One term of a node's score.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ScorePart {
    /// Fill of CPU and memory (`binpack` and `spread` algorithms).
    Binpack,
    /// Weighted fill of all dimensions (`binpack` algorithm with the score `pack`).
    Pack,
    /// Device affinities.
    Devices,
    /// Allocations of the same group already there.
    JobAntiAffinity,
    /// The previous attempt failed there.
    ReschedulePenalty,
    /// Node affinities.
    NodeAffinity,
    /// Spread blocks.
    Spread,
    /// Cost of preempting others.
    Preemption,
}

impl ScorePart {
    /// The key in the API's `ScoreMetaData`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Binpack | Self::Pack => "binpack",
            Self::Devices => "devices",
            Self::JobAntiAffinity => "job-anti-affinity",
            Self::ReschedulePenalty => "node-reschedule-penalty",
            Self::NodeAffinity => "node-affinity",
            Self::Spread => "allocation-spread",
            Self::Preemption => "preemption",
        }
    }
}

/// The score of one node, term by term.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NodeScore {
    /// The node.
    pub node: NodeId,
    /// Terms in the order they were added; scores with equal terms may share them.
    pub parts: Arc<[(ScorePart, f64)]>,
    /// Their mean.
    pub score: f64,
}

/// The API's AllocMetric: the pass, this placement's best nodes, and the count of coalesced failures.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct AllocMetric {
    /// Counts of the pass; shared by its placements.
    pub pass: Arc<PassMetrics>,
    /// Up to five best nodes, best first. One without an id is the allocation's own, so that many share this.
    pub scores: Vec<NodeScore>,
    /// Further placements of the group that failed for the same reasons.
    pub coalesced_failures: u32,
}
