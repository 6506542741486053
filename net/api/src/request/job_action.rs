//! Requests that act on a registered job.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::view::view;

view! {
    /// A request for a new evaluation of a job.
    JobEvaluateRequest {
        /// The job; only the one in the path counts.
        #[serde(rename = "JobID")]
        job_id: String,
        /// The options of the evaluation.
        eval_options: EvalOptions,
    }

    /// The options of a requested evaluation.
    EvalOptions {
        /// Replaces failed allocations even if they have no attempts left.
        force_reschedule: bool,
    }

    /// A new count for a group, or a remark about its count.
    JobScaleRequest {
        /// The new count; none for a remark.
        count: Option<i64>,
        /// The group.
        target: ScaleTarget,
        /// The message of the scaling event.
        message: String,
        /// Whether the event reports a failure.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        error: bool,
        /// Free-form data to keep with the event.
        #[serde(skip_serializing_if = "Option::is_none")]
        meta: Option<Value>,
        /// The index that the job must have, unless it is 0.
        #[serde(skip_serializing_if = "Option::is_none")]
        job_modify_index: Option<u64>,
    }

    /// The group to scale.
    ScaleTarget {
        /// The job in the path, or empty.
        job: String,
        /// The name of the group.
        group: String,
    }

    /// The inputs for a child of a parameterized job.
    JobDispatchRequest {
        /// The job in the path, or empty.
        #[serde(rename = "JobID")]
        job_id: String,
        /// The child's metadata.
        meta: BTreeMap<String, String>,
        /// A text to include in the child's ID.
        id_prefix_template: String,
        /// The payload in base64.
        #[serde(skip_serializing_if = "String::is_empty")]
        payload: String,
        /// The child's priority; by default the job's.
        #[serde(skip_serializing_if = "Option::is_none")]
        priority: Option<i64>,
    }

    /// The options of a rolling restart.
    JobRestartRequest {
        /// The groups to restart; all if it is empty.
        groups: Vec<String>,
        /// The number of allocations that restart at a time; by default 1.
        batch_size: Option<usize>,
    }

    /// An earlier version of a job to register again.
    JobRevertRequest {
        /// The job in the path.
        #[serde(rename = "JobID")]
        job_id: String,
        /// The version to return to; required.
        job_version: Option<u64>,
        /// The version that the job must have now.
        #[serde(skip_serializing_if = "Option::is_none")]
        enforce_prior_version: Option<u64>,
    }

    /// A version of a job to mark as stable or unstable.
    JobStabilityRequest {
        /// The job in the path.
        #[serde(rename = "JobID")]
        job_id: String,
        /// The version.
        job_version: u64,
        /// Whether it is stable.
        stable: bool,
    }

    /// A version of a job to tag.
    JobTagRequest {
        /// The version.
        version: u64,
        /// Tags the current version instead.
        latest: bool,
        /// A description of the tag.
        description: String,
    }
}
