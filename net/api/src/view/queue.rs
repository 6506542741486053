//! The queue of jobs, and the dependencies that jobs wait for.

use super::encode::null_if_default;
use super::view;

view! {
    /// A job that waits.
    QueuedJob {
        /// The job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Its namespace.
        namespace: String,
        /// The priority that it waits with.
        priority: i64,
        /// The time at which it began to wait, in nanoseconds since the epoch.
        since: i64,
        /// The reason that it waits, in words.
        waits_for: String,
        /// Its position among the jobs that wait for the same, from 1; 0 if it waits for a dependency.
        position: u64,
        /// The number of those jobs.
        length: u64,
        /// The kind of its reason: `capacity`, `constraint`, `no-nodes`, `gang`, `hold`, `queue`, `quota`, `concurrency`,
        /// `conflict` or `dependency`.
        cause: String,
        /// The result of its last try, as a sentence.
        reason: String,
        /// The same, for a table.
        brief_reason: String,
        /// The room that is held for it.
        hold: Option<HoldView>,
        /// The hold on its quota, which names no nodes.
        quota_hold: Option<HoldView>,
    }

    /// Room that is held for the job at the head of a queue.
    HoldView {
        /// The time at which the hold began, in nanoseconds since the epoch.
        since: i64,
        /// The time at which the hold expires, in nanoseconds since the epoch.
        expires: i64,
        /// The time by which the work in its way has to end; 0 if some of that has no `max_run_duration`.
        #[serde(serialize_with = "null_if_default")]
        #[schemars(with = "Option<i64>")]
        latest_start: i64,
        /// The room on each node.
        nodes: Vec<HeldRoomView>,
    }

    /// The room that a waiting job will take on one node.
    HeldRoomView {
        /// The node.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// Its name.
        node_name: String,
        /// The number of allocations.
        allocations: u64,
        /// CPU in MHz.
        #[serde(rename = "CPU")]
        cpu: u64,
        /// Memory in MiB.
        #[serde(rename = "MemoryMB")]
        memory_mb: u64,
        /// GPUs and other devices.
        devices: f64,
    }

    /// A namespace's part of the cluster, as fractions of its dominant resource.
    NamespaceShareView {
        /// The namespace.
        namespace: String,
        /// Its weight.
        weight: f64,
        /// The fraction that its weight gives it among the namespaces that have work.
        entitled: f64,
        /// The fraction that it has now.
        current: f64,
        /// The fraction that it has had, the recent past counting most.
        average: f64,
    }

    /// A dependency that holds a group back.
    UnmetDependency {
        /// The group that is held.
        task_group: String,
        /// Whether the group has failed instead of waiting.
        failed: bool,
        /// A sentence that names the group, the dependency and its state.
        description: String,
    }
}
