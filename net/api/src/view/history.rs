//! The history, rolling restarts, and resource usage over time.

use super::encode::null_if_default;
use super::view;

view! {
    /// One thing that happened, perhaps repeatedly.
    HistoryRecord {
        /// The index of its entry in the log.
        index: u64,
        /// The time at which it last happened.
        time: i64,
        /// The time at which it first did.
        first_time: i64,
        /// The number of times.
        count: u64,
        /// The kind of its object.
        kind: String,
        /// The namespace of that; empty if it has none.
        namespace: String,
        /// Its name.
        name: String,
        /// The id of a launched or dispatched job; its name is then its parent's.
        #[serde(rename = "ChildID")]
        child_id: String,
        /// The node that it is about; empty if there is none.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// The kind of event.
        action: String,
        /// `routine`, `notice` or `problem`.
        severity: String,
        /// The event in words.
        message: String,
        /// The sender of the request; empty for what the cluster did by itself.
        author: String,
        /// The sender's token; empty if there is none, or the reader may not know it.
        #[serde(rename = "AccessorID")]
        accessor_id: String,
        /// The allocations that it is about.
        allocations: Vec<HistoryAlloc>,
    }

    /// An allocation in a record of the history.
    HistoryAlloc {
        /// Its id.
        #[serde(rename = "ID")]
        id: String,
        /// Its node.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// The name of that.
        node_name: String,
        /// The allocation that it replaces; empty if there is none.
        previous_allocation: String,
    }

    /// The rolling restart of a job.
    RestartView {
        /// The job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// The job's namespace.
        namespace: String,
        /// `running`, `successful`, `failed` or `cancelled`.
        status: String,
        /// The reason for the last two.
        status_description: String,
        /// The number of its allocations.
        total: u64,
        /// The number of those that are healthy again.
        restarted: u64,
        /// The ids of those that are restarting.
        restarting: Vec<String>,
        /// The number of allocations that restart at a time.
        batch_size: u64,
        /// The time of its start.
        create_time: i64,
        /// The index of its start.
        create_index: u64,
        /// The index of its last change.
        modify_index: u64,
    }

    /// The resources that a job's tasks reserve and use.
    JobUsage {
        /// The job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Its namespace.
        namespace: String,
        /// The start of the period.
        since: i64,
        /// The number of nodes that have run it.
        nodes: u64,
        /// The number of those whose data are included.
        nodes_answered: u64,
        /// Its tasks.
        tasks: Vec<TaskUsageView>,
    }

    /// The resources that one task reserves and uses.
    TaskUsageView {
        /// Its group.
        task_group: String,
        /// Its name.
        task: String,
        /// The measurements; none if there are none.
        used: Option<UsedView>,
        /// The amounts in the job.
        reserved: Amounts,
        /// The amounts that those suggest.
        suggested: SuggestedAmounts,
    }

    /// Amounts of CPU and memory.
    Amounts {
        /// CPU in MHz.
        #[serde(rename = "CPU")]
        cpu: u64,
        /// Whole cores instead.
        cores: u64,
        /// Memory in MiB.
        #[serde(rename = "MemoryMB")]
        memory_mb: u64,
    }

    /// The amounts that a task should reserve.
    SuggestedAmounts {
        /// CPU in MHz.
        #[serde(rename = "CPU", serialize_with = "null_if_default")]
        #[schemars(with = "Option<u64>")]
        cpu: u64,
        /// Memory in MiB.
        #[serde(rename = "MemoryMB", serialize_with = "null_if_default")]
        #[schemars(with = "Option<u64>")]
        memory_mb: u64,
    }

    /// The measurements of one task in all its allocations.
    UsedView {
        /// Its group.
        task_group: String,
        /// The task.
        task: String,
        /// The number of allocations.
        allocations: u64,
        /// The time that they were measured for, added up.
        seconds: i64,
        /// The mean in MHz.
        #[serde(rename = "CPUMean")]
        cpu_mean: f64,
        /// The 95th percentile of the busiest allocation.
        #[serde(rename = "CPUP95")]
        cpu_p95: u64,
        /// The highest reading.
        #[serde(rename = "CPUPeak")]
        cpu_peak: u64,
        /// The most memory in MiB.
        #[serde(rename = "MemoryPeakMB")]
        memory_peak_mb: f64,
        /// The mean utilisation of GPUs in percent.
        #[serde(rename = "GPUMean")]
        gpu_mean: Option<f64>,
        /// The number of kills for lack of memory.
        #[serde(rename = "OOMKills")]
        oom_kills: u64,
        /// The highest limit in MiB at which one was killed; 0 if none was.
        #[serde(rename = "KilledAtMB")]
        killed_at_mb: u64,
    }
}
