//! Views of simulated changes.

use super::encode::{is_default, null_if_default};
use super::{AmountView, DeviceUseView, GroupExplainedView, view};

view! {
    /// The predicted outcome of a change.
    WhatIfView {
        /// The utilisation of the nodes before the change.
        before: UtilisationView,
        /// Their utilisation after the change.
        after: UtilisationView,
        /// Allocations that would go to another node.
        moved: u64,
        /// Allocations that would be replaced where they are.
        replaced: u64,
        /// Allocations that would begin.
        started: u64,
        /// Allocations that would end.
        stopped: u64,
        /// Each of them.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<Vec<MoveView>>")]
        moves: Vec<MoveView>,
        /// The total number of moves, listed or not.
        moves_total: u64,
        /// Groups that would wait for room.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<Vec<UnplacedView>>")]
        unplaced: Vec<UnplacedView>,
        /// Jobs that would wait for a promotion.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<Vec<String>>")]
        awaits_promotion: Vec<String>,
        /// The index of the state; none for a saved one.
        #[serde(skip_serializing_if = "is_default")]
        index: Option<u64>,
    }

    /// The utilisation of the nodes.
    UtilisationView {
        /// Nodes that are connected.
        nodes: u64,
        /// Nodes that take allocations.
        nodes_ready: u64,
        /// Nodes with allocations.
        nodes_used: u64,
        /// Allocations.
        allocs: u64,
        /// MHz.
        #[serde(rename = "CPU")]
        cpu: AmountView,
        /// MiB.
        memory: AmountView,
        /// MiB.
        disk: AmountView,
        /// GPUs.
        #[serde(rename = "GPUs")]
        gpus: DeviceUseView,
    }

    /// An allocation that would be somewhere else.
    MoveView {
        /// Its job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Its namespace.
        namespace: String,
        /// Its group.
        task_group: String,
        /// Number in its name.
        index: u64,
        /// The allocation that ends.
        #[serde(rename = "AllocID")]
        alloc_id: String,
        /// Whether it gives way to one of higher priority.
        preempted: bool,
        /// The node that it leaves.
        from: Option<NamedNode>,
        /// The node that it goes to.
        to: Option<NamedNode>,
        /// Whether a real run may choose another, equally good node.
        tied: bool,
    }

    /// A node.
    NamedNode {
        /// Its id.
        #[serde(rename = "ID")]
        id: String,
        /// Its name.
        name: String,
    }

    /// A group that would wait for room.
    UnplacedView {
        /// The job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Its namespace.
        namespace: String,
        /// The group.
        task_group: String,
        /// Allocations that would wait.
        queued: u64,
        /// Allocations that wait already.
        queued_before: u64,
        /// The explanation.
        why: Option<GroupExplainedView>,
    }
}

impl UnplacedView {
    /// Returns the first dependency that the group would wait for, if it does not wait for capacity.
    #[must_use]
    pub fn dependency(&self) -> Option<&super::UnmetDependency> {
        self.why.as_ref()?.dependencies.first()
    }
}
