//! Adoption of jobs from another cluster.

use super::view;

view! {
    /// A job that clients run for another cluster.
    AdoptedJob {
        /// The job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Its namespace.
        namespace: String,
        /// How many allocations run of it.
        allocations: u64,
        /// Why it is not adopted; empty if it is.
        refusal: String,
    }
}
