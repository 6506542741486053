//! Views of a rebalance.

use std::collections::BTreeMap;

use super::{NamedNode, view};

view! {
    /// A rebalance, or the plan for one.
    RebalanceView {
        /// `pack`, `spread` or `fit`.
        goal: String,
        /// `planned` until it is begun; then `running`, `successful`, `failed` or `cancelled`.
        status: String,
        /// The reason why it waits or has failed.
        status_description: String,
        /// The moves, in order.
        moves: Vec<RebalanceMove>,
        /// The expected result; only in the answer that has planned it.
        gain: Option<RebalanceGain>,
        /// The time of its start, in nanoseconds since the epoch; 0 for a plan.
        create_time: i64,
        /// Index of its start.
        create_index: u64,
        /// Index of its last change.
        modify_index: u64,
    }

    /// The replacement of an allocation on a chosen node. Job and group are empty for a caller who may not read them.
    RebalanceMove {
        /// The allocation.
        #[serde(rename = "AllocID")]
        alloc_id: String,
        /// Its job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Its namespace.
        namespace: String,
        /// Its group.
        task_group: String,
        /// Number in its name.
        index: u64,
        /// The node that it leaves.
        from: NamedNode,
        /// The node that it goes to; the same for a member of a gang that only restarts.
        to: NamedNode,
        /// `pending`, `moving`, `done`, `skipped` or `failed`.
        phase: String,
    }

    /// The expected result of a rebalance.
    RebalanceGain {
        /// The nodes that run more than system jobs before it.
        nodes_used_before: u64,
        /// Those that do after it.
        nodes_used_after: u64,
        /// The nodes that it frees.
        freed_nodes: Vec<NamedNode>,
        /// The spreads whose counts it changes.
        spreads: Vec<SpreadChangeView>,
        /// With the goal `fit`, the allocations that the job lacks before it.
        queued_before: u64,
        /// Those that it lacks after it.
        queued_after: u64,
        /// The allocations that may not move: `system`, `opted-out`, `data`, `batch`, `gang` and `busy`.
        pinned: BTreeMap<String, u64>,
        /// Prices of the moves, one sentence each.
        warnings: Vec<String>,
    }

    /// The allocations of a group by the values of a spread's attribute.
    SpreadChangeView {
        /// The job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Its namespace.
        namespace: String,
        /// The group.
        task_group: String,
        /// The attribute.
        attribute: String,
        /// The counts before the moves.
        before: BTreeMap<String, u32>,
        /// The counts after them.
        after: BTreeMap<String, u32>,
    }
}
