//! Deployments.

use std::collections::BTreeMap;

use super::view;

view! {
    /// A deployment.
    DeploymentView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Namespace.
        namespace: String,
        /// Job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// Version of the job.
        job_version: u64,
        /// Status.
        status: String,
        /// The reason for the status.
        status_description: String,
        /// The progress of each group.
        task_groups: BTreeMap<String, DeploymentGroup>,
        /// Index of its making.
        create_index: u64,
        /// Index of its last change.
        modify_index: u64,
    }

    /// The result of a change to a deployment.
    DeploymentChange {
        /// Index at which the deployment last changed.
        deployment_modify_index: u64,
        /// Index at which the evaluation was created; 0 when there is none.
        eval_create_index: u64,
        /// The evaluation that follows; empty when there is none.
        #[serde(rename = "EvalID")]
        eval_id: String,
        /// Index of the change.
        index: u64,
        /// Version that the job went back to.
        reverted_job_version: Option<u64>,
    }

    /// The progress of one group.
    DeploymentGroup {
        /// Goes back to the last version that was good when it fails.
        auto_revert: bool,
        /// Whether its canaries were promoted.
        promoted: bool,
        /// Canaries that are wanted.
        desired_canaries: i64,
        /// Allocations that are wanted.
        desired_total: i64,
        /// Allocations that were placed.
        placed_allocs: i64,
        /// Healthy ones.
        healthy_allocs: i64,
        /// Unhealthy ones.
        unhealthy_allocs: i64,
        /// The deadline for its progress, RFC 3339.
        require_progress_by: String,
    }
}

impl DeploymentView {
    /// Tells whether nothing will change any more.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        !matches!(
            self.status.as_str(),
            "running" | "paused" | "pending" | "blocked" | "unblocking" | "initializing"
        )
    }
}
