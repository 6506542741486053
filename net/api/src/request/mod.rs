//! The bodies of requests, which this client writes and the agent reads.
//!
//! One that carries a document, such as a job, is generic over it: this crate does not know their fields.

mod deployment;
mod eval;
mod job;
mod job_action;
mod job_statuses;
mod node;

pub use deployment::{
    AllocHealthRequest, DeploymentRequest, PauseDeploymentRequest, PromoteDeploymentRequest,
};
pub use eval::DeleteEvalsRequest;
pub use job::{JobParseRequest, JobPlanRequest, JobRegisterRequest, JobValidateRequest, PlannedSource};
pub use job_action::{
    EvalOptions, JobDispatchRequest, JobEvaluateRequest, JobRestartRequest, JobRevertRequest,
    JobScaleRequest, JobStabilityRequest, JobTagRequest, ScaleTarget,
};
pub use job_statuses::{JobReference, JobStatusesRequest};
pub use node::{DrainNodeRequest, DrainSpec, NodeEligibilityRequest};
