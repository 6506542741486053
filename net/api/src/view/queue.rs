//! The queue of jobs, and the dependencies that jobs wait for.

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
