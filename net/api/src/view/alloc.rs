//! Allocations.

use std::collections::BTreeMap;

use super::{AssignedDeviceView, JobView, Metric, view};

view! {
    /// The answer to stopping an allocation.
    AllocStopped {
        /// The evaluation that replaces it.
        #[serde(rename = "EvalID")]
        eval_id: String,
        /// Index of the write.
        index: u64,
    }

    /// An allocation in a list.
    AllocStub {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Evaluation that made it.
        #[serde(rename = "EvalID")]
        eval_id: String,
        /// Name.
        name: String,
        /// Namespace.
        namespace: String,
        /// Node.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// Name of the node.
        node_name: String,
        /// Job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Version of the job.
        job_version: u64,
        /// Group.
        task_group: String,
        /// The status that the servers want.
        desired_status: String,
        /// The status that the client reports.
        client_status: String,
        /// The reason for the client status.
        client_description: String,
        /// Further changes that the servers want.
        desired_transition: DesiredTransition,
        /// Replacement.
        next_allocation: String,
        /// Its health in its deployment.
        deployment_status: Option<AllocDeployment>,
        /// States by task.
        task_states: BTreeMap<String, TaskStateView>,
        /// Index of its making.
        create_index: u64,
        /// Index of its last change.
        modify_index: u64,
        /// Time of its making.
        create_time: i64,
        /// Time of its last change.
        modify_time: i64,
    }

    /// An allocation.
    AllocView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Evaluation that made it.
        #[serde(rename = "EvalID")]
        eval_id: String,
        /// Name.
        name: String,
        /// Namespace.
        namespace: String,
        /// Node.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// Name of the node.
        node_name: String,
        /// Job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// The job as it was then.
        job: Option<JobView>,
        /// Group.
        task_group: String,
        /// Resources.
        allocated_resources: Option<AllocatedResources>,
        /// Metrics of its placement.
        metrics: Option<Metric>,
        /// The status that the servers want.
        desired_status: String,
        /// The reason for the desired status.
        desired_description: String,
        /// Further changes that the servers want.
        desired_transition: DesiredTransition,
        /// The status that the client reports.
        client_status: String,
        /// The reason for the client status.
        client_description: String,
        /// States by task.
        task_states: BTreeMap<String, TaskStateView>,
        /// Deployment.
        #[serde(rename = "DeploymentID")]
        deployment_id: String,
        /// Health within the deployment.
        deployment_status: Option<AllocDeployment>,
        /// Attempts to reschedule, with their policy.
        reschedule_tracker: Option<serde_json::Value>,
        /// Replacement.
        #[serde(rename = "NextAllocation")]
        next_allocation: String,
        /// Evaluation that will replace it.
        #[serde(rename = "FollowupEvalID")]
        followup_eval_id: String,
        /// Network of the allocation.
        network_status: Option<serde_json::Value>,
        /// Time of its making.
        create_time: i64,
        /// Time of its last change.
        modify_time: i64,
    }

    /// The changes that the servers want for an allocation besides its status.
    DesiredTransition {
        /// It has to leave its node.
        migrate: Option<bool>,
        /// Nothing takes its place.
        migrate_disable_placement: Option<bool>,
    }

    /// Health of an allocation.
    AllocDeployment {
        /// Whether it is healthy; unknown yet when absent.
        healthy: Option<bool>,
        /// Whether it is a canary.
        canary: bool,
    }

    /// Resources of an allocation.
    AllocatedResources {
        /// The resources of each task.
        tasks: BTreeMap<String, TaskResourcesView>,
        /// The resources that the group shares.
        shared: SharedResources,
    }

    /// Resources of a group.
    SharedResources {
        /// MiB.
        #[serde(rename = "DiskMB")]
        disk_mb: i64,
        /// Networks.
        networks: Vec<NetworkView>,
        /// Ports.
        ports: Vec<AddressPort>,
    }

    /// Resources of a task.
    TaskResourcesView {
        /// Share of processors.
        cpu: CpuView,
        /// Memory.
        memory: MemoryView,
        /// Devices.
        devices: Vec<AssignedDeviceView>,
        /// Networks.
        networks: Vec<NetworkView>,
    }

    /// Share of processors.
    CpuView {
        /// MHz.
        cpu_shares: i64,
    }

    /// Memory.
    MemoryView {
        /// MiB.
        #[serde(rename = "MemoryMB")]
        memory_mb: i64,
        /// MiB it may grow to.
        #[serde(rename = "MemoryMaxMB")]
        memory_max_mb: i64,
    }

    /// A network.
    NetworkView {
        /// `host`, `bridge` or another mode.
        mode: String,
        /// Address.
        #[serde(rename = "IP")]
        ip: String,
        /// Fixed ports.
        reserved_ports: Vec<AddressPort>,
        /// Ports that were chosen.
        dynamic_ports: Vec<AddressPort>,
    }

    /// A port.
    AddressPort {
        /// Label.
        label: String,
        /// Port on the host.
        value: i64,
        /// Port inside.
        to: i64,
        /// Address on the host.
        #[serde(rename = "HostIP")]
        host_ip: String,
    }

    /// State of a task.
    TaskStateView {
        /// `pending`, `running` or `dead`.
        state: String,
        /// Whether it ended badly.
        failed: bool,
        /// The number of restarts.
        restarts: u64,
        /// The time of the last restart, RFC 3339.
        last_restart: String,
        /// The time of its start, RFC 3339.
        started_at: String,
        /// The time at which it ended, RFC 3339.
        finished_at: String,
        /// Its events, oldest first.
        events: Vec<TaskEventView>,
        /// The last thing that went wrong with it. Nomad and agents before 0.4 do not say.
        failure: Option<super::TaskFailureView>,
    }

    /// Something that happened to a task.
    TaskEventView {
        /// Kind.
        #[serde(rename = "Type")]
        kind: String,
        /// The time of the event.
        time: i64,
        /// The message for people.
        display_message: String,
        /// Arguments.
        details: BTreeMap<String, String>,
    }

    /// Result of a health check.
    CheckStatus {
        /// Name.
        check: String,
        /// Name of the allocation.
        group: String,
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// `healthiness` or `readiness`.
        mode: String,
        /// The response, or the reason that there was none.
        output: String,
        /// Service.
        service: String,
        /// `success`, `failure` or `pending`.
        status: String,
        /// The time of the check, in seconds since the epoch.
        timestamp: i64,
        /// Status code of an HTTP answer; 0 without one.
        #[serde(skip_serializing_if = "is_zero")]
        status_code: u16,
        /// Task; empty for the group's.
        #[serde(skip_serializing_if = "String::is_empty")]
        task: String,
    }
}

fn is_zero<T: Default + PartialEq>(number: &T) -> bool {
    *number == T::default()
}
