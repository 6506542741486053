//! The queue of jobs.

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
        /// When it began to wait, in nanoseconds since the epoch.
        since: i64,
        /// What it waits for, in words.
        waits_for: String,
        /// Its position among the jobs that wait for the same, from 1.
        position: u64,
        /// How many those are.
        length: u64,
    }
}
