//! Views of placement metrics.

use std::collections::BTreeMap;

use super::encode::{is_default, null_if_default};
use super::view;

view! {
    /// Counts and filters of a placement, or of one that failed.
    #[schemars(rename = "ExplainedMetric")]
    Metric {
        /// Time taken in nanoseconds.
        allocation_time: u64,
        /// Nodes without room by class.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<BTreeMap<String, u64>>")]
        class_exhausted: BTreeMap<String, u64>,
        /// Filtered nodes by class.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<BTreeMap<String, u64>>")]
        class_filtered: BTreeMap<String, u64>,
        /// Further failures for the same reasons.
        coalesced_failures: u64,
        /// Filtered nodes by constraint.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<BTreeMap<String, u64>>")]
        constraint_filtered: BTreeMap<String, u64>,
        /// Nodes without room by dimension.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<BTreeMap<String, u64>>")]
        dimension_exhausted: BTreeMap<String, u64>,
        /// Pool.
        node_pool: String,
        /// Ready nodes by datacenter.
        nodes_available: BTreeMap<String, u64>,
        /// Nodes looked at.
        nodes_evaluated: u64,
        /// Nodes without room.
        nodes_exhausted: u64,
        /// Nodes removed by a filter.
        nodes_filtered: u64,
        /// Nodes in the pool.
        nodes_in_pool: u64,
        /// Quota limits that were hit.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<Vec<String>>")]
        quota_exhausted: Vec<String>,
        /// The resources that tasks requested and that were not available.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<BTreeMap<String, AskedResources>>")]
        resources_exhausted: BTreeMap<String, AskedResources>,
        /// Scores of the best nodes.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<Vec<NodeScore>>")]
        score_meta_data: Vec<NodeScore>,
        /// The older form of the scores; null from our agents.
        scores: Option<BTreeMap<String, f64>>,
        /// A reason that lies in its gang or in the queue rather than in the nodes, as a clause; empty for most.
        #[serde(skip_serializing_if = "is_default")]
        obstacle: String,
        /// Each reason with the node that came closest. Only our agents say it.
        #[serde(skip_serializing_if = "is_default")]
        nearest_miss: Vec<NearMiss>,
    }

    /// One reason why nodes were not used, with the node that came closest.
    NearMiss {
        /// The reason: a constraint, a missing thing, or a dimension.
        reason: String,
        /// Whether nodes were without room; otherwise a filter removed them.
        exhausted: bool,
        /// Nodes that it holds for.
        nodes: u64,
        /// Nodes among them that fail for nothing else.
        only_reason: u64,
        /// The closest node.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// Its name.
        node_name: String,
        /// The amount by which the node falls short; none if no amount is involved.
        #[serde(skip_serializing_if = "is_default")]
        short: Option<u64>,
        /// The amount that was requested.
        #[serde(skip_serializing_if = "is_default")]
        asked: Option<u64>,
        /// Unit of both.
        #[serde(skip_serializing_if = "is_default")]
        unit: String,
        /// The value that the node has instead of the wanted one.
        #[serde(skip_serializing_if = "is_default")]
        has: Option<String>,
        /// Whether the node says nothing of it.
        #[serde(skip_serializing_if = "is_default")]
        unset: bool,
        /// Job whose allocation holds what was wanted.
        #[serde(skip_serializing_if = "is_default")]
        held_by: String,
        /// The feature that the node lacks.
        #[serde(skip_serializing_if = "is_default")]
        without: String,
        /// Its own explanation, such as why it did not detect a driver.
        #[serde(skip_serializing_if = "is_default")]
        detail: String,
    }

    /// The resources that a task requested.
    AskedResources {
        /// MHz.
        #[serde(rename = "CPU")]
        cpu: i64,
        /// Cores.
        cores: i64,
        /// Null from our agents.
        devices: serde_json::Value,
        /// MiB.
        #[serde(rename = "DiskMB")]
        disk_mb: i64,
        /// Zero from our agents.
        #[serde(rename = "IOPS")]
        iops: i64,
        /// MiB.
        #[serde(rename = "MemoryMB")]
        memory_mb: i64,
        /// Zero from our agents.
        #[serde(rename = "MemoryMaxMB")]
        memory_max_mb: i64,
        /// Null from our agents.
        #[serde(rename = "NUMA")]
        numa: serde_json::Value,
        /// Null from our agents.
        networks: serde_json::Value,
        /// Zero from our agents.
        #[serde(rename = "SecretsMB")]
        secrets_mb: i64,
    }

    /// The score of a node.
    NodeScore {
        /// Node.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// Terms.
        scores: BTreeMap<String, f64>,
        /// Their mean.
        norm_score: f64,
    }
}

impl Metric {
    /// The key of `constraint_filtered` that counts nodes like one that was ruled out before. The API has no other sign of it.
    pub const SAME_CLASS: &'static str = "computed class ineligible";
}
