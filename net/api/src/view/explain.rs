//! Views of explained placements.

use std::collections::BTreeMap;

use super::{DeviceAskView, DeviceUseView, Metric, view};

view! {
    /// The explanation of a job, an allocation or an evaluation.
    ExplainView {
        /// The job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Its namespace.
        namespace: String,
        /// Its version.
        version: u64,
        /// Its type.
        #[serde(rename = "Type")]
        kind: String,
        /// The node that the allocation is on; empty for other subjects.
        runs_on: String,
        /// The groups.
        groups: Vec<GroupExplainedView>,
        /// Groups that were left out.
        groups_left_out: u64,
    }

    /// One group.
    GroupExplainedView {
        /// Its name.
        group: String,
        /// Allocations that are wanted.
        count: i64,
        /// Allocations that run or are about to.
        live: u64,
        /// Allocations of a batch job that have done their work.
        complete: u64,
        /// Allocations that wait for room.
        queued: u64,
        /// The resources that one allocation requests.
        ask: AskView,
        /// The GPUs of the nodes that were checked.
        #[serde(rename = "GPUs")]
        gpus: DeviceUseView,
        /// Whether any node, shown or not, has a `device_loss`.
        scores_device_loss: bool,
        /// Other nodes with the score of the chosen one.
        tied_nodes: u64,
        /// Counts over the nodes.
        metric: Metric,
        /// The node that would be used; empty when there is none.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// Its name.
        node_name: String,
        /// Allocations that would be preempted there.
        preempted: Vec<String>,
        /// The changes that would help, smallest first.
        changes: Vec<ChangeView>,
        /// The dependencies that hold it back.
        dependencies: Vec<super::UnmetDependency>,
        /// The nodes, best first.
        nodes: Vec<NodeExplainedView>,
        /// The total number of nodes.
        nodes_total: u64,
    }

    /// The resources that one allocation requests.
    AskView {
        /// MHz.
        #[serde(rename = "CPU")]
        cpu: u64,
        /// Cores.
        cores: u64,
        /// MiB.
        #[serde(rename = "MemoryMB")]
        memory_mb: u64,
        /// MiB.
        #[serde(rename = "DiskMB")]
        disk_mb: u64,
        /// Devices.
        devices: Vec<DeviceAskView>,
    }

    /// One change that would help.
    ChangeView {
        /// `lower`, `free`, `drop`, `device`, `provide`, `admit`, `datacenter` or `pool`.
        kind: String,
        /// The resource that is requested or freed.
        resource: String,
        /// Its unit.
        unit: String,
        /// The task that asks for it; empty for the group.
        task: String,
        /// The amount that is requested now.
        from: u64,
        /// The amount that could be requested.
        to: u64,
        /// The amount to free.
        by: u64,
        /// The port that is to be freed.
        port: u64,
        /// Allocations whose end would free it.
        stopping: Vec<StoppedView>,
        /// The constraint.
        constraint: String,
        /// `driver` or `volume`.
        what: String,
        /// Name of a device, driver, volume, datacenter or pool.
        name: String,
        /// The device that is requested now.
        instead_of: String,
        /// The node.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// Its name.
        node_name: String,
        /// Nodes that would fit.
        nodes: u64,
    }

    /// An allocation whose end would help.
    StoppedView {
        /// Its id.
        #[serde(rename = "ID")]
        id: String,
        /// Its job; empty when it may not be seen.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Its group.
        task_group: String,
        /// The job's priority.
        priority: i64,
    }

    /// The explanation for one node.
    NodeExplainedView {
        /// The node.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// Its name.
        node_name: String,
        /// Its place among those that may be used; none for the others.
        rank: Option<u64>,
        /// Whether it would be used.
        chosen: bool,
        /// Allocations of the group that it has.
        group_allocs: u64,
        /// `scored`, `filtered` or `exhausted`.
        verdict: String,
        /// The reason that it cannot be used.
        reason: String,
        /// Everything that it lacks.
        lacks: Vec<LackView>,
        /// Its score.
        norm_score: f64,
        /// The terms of it.
        scores: BTreeMap<String, f64>,
        /// Its utilisation.
        fill: FillView,
        /// Its GPUs as they are now.
        #[serde(rename = "GPUs")]
        gpus: DeviceUseView,
        /// The devices that the placement would leave unusable for the cluster's tasks, where that is scored.
        device_loss: Option<f64>,
    }

    /// One thing that a node lacks.
    LackView {
        /// Its name in metrics.
        reason: String,
        /// The amount by which the node falls short; 0 if no amount is involved.
        short: u64,
        /// The amount that was requested.
        asked: u64,
        /// Unit of both.
        unit: String,
        /// The value that the node has instead of the wanted one.
        has: Option<String>,
        /// Whether the node says nothing of it.
        unset: bool,
        /// Job whose allocation holds what was wanted.
        held_by: String,
        /// The feature that the node lacks.
        without: String,
        /// The state of the node's devices, as a phrase that follows its name.
        detail: String,
    }

    /// The utilisation of a node without the allocation.
    FillView {
        /// MHz.
        #[serde(rename = "CPU")]
        cpu: AmountView,
        /// MiB.
        memory: AmountView,
        /// MiB.
        disk: AmountView,
        /// Mbit/s.
        network: AmountView,
        /// Instances.
        devices: AmountView,
        /// The fraction of its devices that would be in use, shares included.
        device_fill: Option<f64>,
        /// Ports in use.
        ports: u64,
        /// Allocations.
        allocs: u64,
    }

    /// An amount of one resource.
    AmountView {
        /// The capacity.
        has: u64,
        /// The amount in use.
        used: u64,
        /// The amount that the allocation requests.
        asked: u64,
    }
}
