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
        /// The time at which it began to wait, in nanoseconds since the epoch.
        since: i64,
        /// The reason that it waits, in words.
        waits_for: String,
        /// Its position among the jobs that wait for the same, from 1.
        position: u64,
        /// The number of those jobs.
        length: u64,
    }
}
