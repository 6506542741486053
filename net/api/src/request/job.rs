//! Requests that carry a job.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::view::view;

/// A job to register.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct JobRegisterRequest<J, S> {
    /// The job.
    pub job: Option<J>,
    /// The text that it was made from.
    pub submission: Option<S>,
    /// Refuses the job unless the registered one has `JobModifyIndex`.
    #[serde(default)]
    pub enforce_index: bool,
    /// The index to enforce; 0 if the job must be new.
    #[serde(default)]
    pub job_modify_index: u64,
    /// Overrides Nomad's Sentinel policies; it has no effect here.
    #[serde(default)]
    pub policy_override: bool,
    /// Keeps the counts of the registered job.
    #[serde(default)]
    pub preserve_counts: bool,
    /// Keeps the resources of the registered job.
    #[serde(default)]
    pub preserve_resources: bool,
    /// The priority of the evaluation; by default the job's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub eval_priority: Option<i64>,
}

/// A job to schedule in a dry run.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct JobPlanRequest<J> {
    /// The job.
    pub job: Option<J>,
    /// Includes the differences from the registered job.
    #[serde(default)]
    pub diff: bool,
    /// Overrides Nomad's Sentinel policies; it has no effect here.
    #[serde(default)]
    pub policy_override: bool,
    /// Includes an explanation for every node.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub explain: bool,
    /// The text of the job, which the web interface compares with the registered one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub submission: Option<PlannedSource>,
}

/// A job to validate.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct JobValidateRequest<J> {
    /// The job.
    pub job: Option<J>,
}

view! {
    /// The text that a planned job was made from.
    PlannedSource {
        /// The job file.
        source: Option<String>,
    }

    /// A job file to convert to JSON.
    JobParseRequest {
        /// The text of the job file.
        #[serde(rename = "JobHCL")]
        job_hcl: String,
        /// The text of a variables file.
        variables: String,
        /// Fills in all defaults.
        canonicalize: bool,
    }
}
