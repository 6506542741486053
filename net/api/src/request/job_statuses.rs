//! The selection of jobs for `/v1/jobs/statuses`.

use crate::view::view;

view! {
    /// Asks for the statuses of some jobs.
    JobStatusesRequest {
        /// At least one job.
        jobs: Vec<JobReference>,
        /// Adds the jobs that they have launched.
        include_children: bool,
    }

    /// Names a job.
    JobReference {
        /// Its ID.
        #[serde(rename = "ID")]
        id: String,
        /// Its namespace; `default` if empty.
        namespace: String,
    }
}
