//! The task group: tasks that run together on one node.

use std::collections::BTreeMap;

use crate::document;
use crate::document::{Any, GoMap, key, label};
use crate::{
    Affinity, Constraint, ConsulBlock, Dependency, Disconnect, EphemeralDisk, Gang, Migrate, Nanos,
    NetworkAsk, Reschedule, Restart, Service, Spread, Task, Update, VolumeRequest,
};

document! {
    /// Tasks that are placed together on one node, `count` times.
    TaskGroup / TaskGroupDraft {
        /// Name of the group, unique within the job.
        name: String = "Name" ptr show => label(),
        /// Number of allocations to run, at most 1 (on each node) in a system job; by default the `min` of `scaling`, or else 1.
        count: i64 = "Count" ptr show => key("count").replaces_if("the group is in a gang"),
        /// A rule that a node must meet, such as `attribute = "${attr.kernel.name}"` with `value = "linux"`.
        constraints: Vec<Constraint> = "Constraints" ptr show => key("constraint"),
        /// A preference for nodes that match a rule, which excludes no node; not for system and sysbatch jobs.
        affinities: Vec<Affinity> = "Affinities" ptr show => key("affinity"),
        /// A job or group that has to reach a state before this group is first placed.
        depends_on: Vec<Dependency> = "DependsOn" omit omit => key("depends_on").level(2),
        /// Places, stops and evicts the group's allocations together; for service and batch jobs without canaries or a
        /// `disconnect` block.
        gang: Option<Gang> = "Gang" omit omit
            => key("gang").level(2).replaces_if("it alters the gang's rules or members"),
        /// A process, container or virtual machine; adding, removing or renaming one replaces the allocations.
        tasks: Vec<Task> = "Tasks" ptr show => key("task"),
        /// Spreads allocations over the values of a node attribute, as a preference; not for system and sysbatch jobs.
        spreads: Vec<Spread> = "Spreads" ptr show => key("spread"),
        /// A host or CSI volume that the group needs, and that its tasks mount with `volume_mount`.
        volumes: BTreeMap<String, VolumeRequest> = "Volumes" ptr show => key("volume").replaces(),
        /// Rules for restarting a failed task on the same node.
        restart: Option<Restart> = "RestartPolicy" ptr show => key("restart"),
        /// Rules for allocations whose node has lost contact with the servers.
        disconnect: Option<Disconnect> = "Disconnect" ptr show => key("disconnect"),
        /// Rules for replacing an allocation that has failed, preferably on another node; not for system and sysbatch
        /// jobs.
        reschedule: Option<Reschedule> = "ReschedulePolicy" ptr show => key("reschedule"),
        /// Disk space for the allocation's directory, including its logs.
        ephemeral_disk: Option<EphemeralDisk> = "EphemeralDisk" ptr show => key("ephemeral_disk").replaces(),
        /// Rules for rolling out a new version of a service or system job.
        update: Option<Update> = "Update" ptr show => key("update"),
        /// Rules for moving the allocations of a service job off a draining node.
        migrate: Option<Migrate> = "Migrate" ptr show => key("migrate"),
        /// Network mode and ports that the tasks share; only the first block is used.
        networks: Vec<NetworkAsk> = "Networks" ptr show
            => key("network").replaces_if("it alters more than the order of ports"),
        /// Metadata for the group's tasks, which overrides the job's.
        meta: GoMap = "Meta" ptr show => key("meta").replaces_if("a task gets other values"),
        /// Registers an address and port under a name, so that others can find it.
        services: Vec<Service> = "Services" ptr show => key("service"),
        /// Time between deregistering the group's services and stopping its tasks.
        shutdown_delay: Option<Nanos> = "ShutdownDelay" ptr show => key("shutdown_delay"),
        /// Ignored; use `stop_on_client_after` in `disconnect`.
        stop_after_client_disconnect: Option<Nanos> = "StopAfterClientDisconnect" ptr show
            => key("stop_after_client_disconnect"),
        /// Ignored; use `lost_after` in `disconnect`.
        max_client_disconnect: Option<Nanos> = "MaxClientDisconnect" ptr show => key("max_client_disconnect"),
        /// Time after which an allocation of a batch or sysbatch job is stopped as `complete`, counted from its arrival on the node
        /// or the end of the work that it evicts.
        max_run_duration: Option<Nanos> = "MaxRunDuration" ptr show => key("max_run_duration"),
        /// Whether a rebalance may move the group's allocations; it may unless this is `false`.
        rebalance: Option<bool> = "Rebalance" omit omit => key("rebalance").level(3),
        /// Bounds for `count`, and a policy for an external autoscaler.
        scaling: Option<Scaling> = "Scaling" ptr show => key("scaling"),
        /// Gives tasks a Consul token, if the servers have a `task_identity`; the block may be empty.
        consul: Option<ConsulBlock> = "Consul" ptr show => key("consul"),
        /// Ignored; use `replace` and `lost_after` in `disconnect`.
        prevent_reschedule_on_lost: bool = "PreventRescheduleOnLost" ptr show
            => key("prevent_reschedule_on_lost"),
    }
}

document! {
    /// Bounds and policy for an autoscaler.
    Scaling / ScalingDraft {
        /// Identifies the policy.
        id: String = "ID" val show,
        /// Namespace of the job.
        namespace: String = "Namespace" val none,
        /// The target of scaling: namespace, job, group.
        target: GoMap = "Target" ptr show,
        /// Smallest allowed count; the group's `count` by default.
        min: i64 = "Min" ptr show => key("min"),
        /// Largest allowed count.
        max: i64 = "Max" ptr show => key("max").required(),
        /// Settings that are stored for an autoscaler to read.
        policy: Option<Any> = "Policy" ptr show => key("policy"),
        /// Tells an autoscaler whether to act on the policy.
        enabled: bool = "Enabled" ptr show => key("enabled").default("true"),
        /// Kind of policy, as reported to an autoscaler.
        scaling_type: String = "Type" val show
            => key("type").default("horizontal").also_if_empty().also_in_parser(),
        /// Index of its creation.
        create_index: u64 = "CreateIndex" val show,
        /// Index of its last change.
        modify_index: u64 = "ModifyIndex" val show,
    }
}
