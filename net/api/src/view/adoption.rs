//! Adoption of jobs from another cluster.

use super::view;

view! {
    /// A job that clients run for another cluster.
    AdoptedJob {
        /// The job's namespace.
        namespace: String,
        /// The job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// The number of its running allocations.
        allocations: u64,
        /// The reason that it is not adopted; empty if it is.
        refusal: String,
    }
}
