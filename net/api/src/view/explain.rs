//! Views of explained placements.

use std::collections::BTreeMap;

use super::encode::{is_default, null_if_default};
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
        /// The index of the state.
        index: u64,
    }

    /// One group.
    GroupExplainedView {
        /// Its name.
        group: String,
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
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<Vec<String>>")]
        preempted: Vec<String>,
        /// The changes that would help, smallest first.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<Vec<ChangeView>>")]
        changes: Vec<ChangeView>,
        /// The dependencies that hold it back.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<Vec<super::UnmetDependency>>")]
        dependencies: Vec<super::UnmetDependency>,
        /// The nodes, best first.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<Vec<NodeExplainedView>>")]
        nodes: Vec<NodeExplainedView>,
        /// The total number of nodes.
        nodes_total: u64,
        /// Allocations that are wanted. A simulation gives neither this nor the other counts.
        #[serde(skip_serializing_if = "is_default")]
        count: Option<i64>,
        /// Allocations that run or are about to.
        #[serde(skip_serializing_if = "is_default")]
        live: Option<u64>,
        /// Allocations of a batch job that have done their work.
        #[serde(skip_serializing_if = "is_default")]
        complete: Option<u64>,
        /// Allocations that wait for room.
        #[serde(skip_serializing_if = "is_default")]
        queued: Option<u64>,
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
        /// Mbit/s.
        #[serde(rename = "MBits")]
        mbits: u64,
        /// Devices.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<Vec<DeviceAskView>>")]
        devices: Vec<DeviceAskView>,
    }

    /// One change that would help.
    ChangeView {
        /// `lower`, `free`, `drop`, `device`, `provide`, `admit`, `datacenter` or `pool`.
        kind: String,
        /// The resource that is requested or freed.
        #[serde(skip_serializing_if = "is_default")]
        resource: String,
        /// Its unit.
        #[serde(skip_serializing_if = "is_default")]
        unit: Option<String>,
        /// The port that is to be freed.
        #[serde(skip_serializing_if = "is_default")]
        port: u64,
        /// The task that asks for it; empty for the group.
        #[serde(skip_serializing_if = "is_default")]
        task: Option<String>,
        /// The amount that is requested now.
        #[serde(skip_serializing_if = "is_default")]
        from: u64,
        /// The amount that could be requested.
        #[serde(skip_serializing_if = "is_default")]
        to: Option<u64>,
        /// The amount to free.
        #[serde(skip_serializing_if = "is_default")]
        by: u64,
        /// Allocations whose end would free it.
        #[serde(skip_serializing_if = "is_default")]
        stopping: Option<Vec<StoppedView>>,
        /// The constraint.
        #[serde(skip_serializing_if = "is_default")]
        constraint: String,
        /// `driver` or `volume`.
        #[serde(skip_serializing_if = "is_default")]
        what: String,
        /// Name of a device, driver, volume, datacenter or pool.
        #[serde(skip_serializing_if = "is_default")]
        name: String,
        /// The device that is requested now.
        #[serde(skip_serializing_if = "is_default")]
        instead_of: String,
        /// Nodes that would fit.
        #[serde(skip_serializing_if = "is_default")]
        nodes: u64,
        /// The node.
        #[serde(rename = "NodeID", skip_serializing_if = "is_default")]
        node_id: String,
        /// Its name.
        #[serde(skip_serializing_if = "is_default")]
        node_name: String,
    }

    /// An allocation whose end would help.
    StoppedView {
        /// Its id.
        #[serde(rename = "ID")]
        id: String,
        /// Its job; empty when it may not be seen.
        #[serde(rename = "JobID", skip_serializing_if = "is_default")]
        job_id: String,
        /// Its namespace.
        #[serde(skip_serializing_if = "is_default")]
        namespace: String,
        /// Its group.
        #[serde(skip_serializing_if = "is_default")]
        task_group: String,
        /// The job's priority.
        #[serde(skip_serializing_if = "is_default")]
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
        /// Its utilisation.
        fill: FillView,
        /// Everything that it lacks.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<Vec<LackView>>")]
        lacks: Vec<LackView>,
        /// Its GPUs as they are now.
        #[serde(rename = "GPUs")]
        gpus: DeviceUseView,
        /// The devices that the placement would leave unusable for the cluster's tasks, where that is scored.
        device_loss: Option<f64>,
        /// `scored`, `filtered` or `exhausted`.
        verdict: String,
        /// The reason that it cannot be used.
        #[serde(skip_serializing_if = "is_default")]
        reason: String,
        /// Its score.
        #[serde(skip_serializing_if = "is_default")]
        norm_score: Option<f64>,
        /// The terms of it.
        #[serde(skip_serializing_if = "is_default")]
        scores: BTreeMap<String, f64>,
    }

    /// One thing that a node lacks.
    #[schemars(rename = "NodeLack")]
    LackView {
        /// Its name in metrics.
        reason: String,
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
        /// The state of the node's devices, as a phrase that follows its name.
        #[serde(skip_serializing_if = "is_default")]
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
        /// Reserved cores.
        cores: u64,
        /// Allocations.
        allocs: u64,
    }

    /// An amount of one resource.
    AmountView {
        /// The capacity.
        has: u64,
        /// The amount in use.
        used: u64,
        /// The amount that the allocation requests; none in the totals of a simulation.
        #[serde(skip_serializing_if = "is_default")]
        asked: Option<u64>,
    }
}
