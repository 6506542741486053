//! The bodies of requests, which this client writes and the agent reads.
//!
//! One that carries a document, such as a job, is generic over it: this crate does not know their fields.

mod acl;
mod agent;
mod autopilot;
mod client;
mod csi;
mod deployment;
mod eval;
mod intention;
mod job;
mod job_action;
mod job_statuses;
mod lifetime;
mod node;
mod rebalance;
mod search;
mod secret_text;
mod trust;
mod variable;
mod volume;
mod what_if;

pub use acl::{
    BootstrapRequest, IntroductionRequest, LoginRequest, OidcAuthUrlRequest, OidcCompleteRequest,
    OneTimeExchangeRequest,
};
pub use agent::{GossipKeyRequest, SchedulerWorkersRequest};
pub use autopilot::{AutopilotConfigRequest, AutopilotDuration};
pub use client::{
    NodeMetadataRequest, PauseTaskRequest, RenewIdentityRequest, RestartTasksRequest, SignalTasksRequest,
};
pub use csi::{CsiSnapshotRequest, CsiSnapshotsRequest, CsiVolumesRequest};
pub use deployment::{
    AllocHealthRequest, DeploymentRequest, PauseDeploymentRequest, PromoteDeploymentRequest,
};
pub use eval::DeleteEvalsRequest;
pub use intention::IntentionRequest;
pub use job::{JobParseRequest, JobPlanRequest, JobRegisterRequest, JobValidateRequest, PlannedSource};
pub use job_action::{
    EvalOptions, JobDispatchRequest, JobEvaluateRequest, JobRestartRequest, JobRevertRequest,
    JobScaleRequest, JobStabilityRequest, JobTagRequest, ScaleTarget,
};
pub use job_statuses::{JobReference, JobStatusesRequest};
pub use lifetime::Lifetime;
pub use node::{DrainNodeRequest, DrainSpec, NodeEligibilityRequest};
pub use rebalance::RebalanceRequest;
pub use search::{FuzzySearchRequest, SearchRequest};
pub use secret_text::SecretText;
pub use trust::{HostCertificateRequest, JoinTokenRequest, RolloverRequest};
pub use variable::{VariableLockRequest, VariableRequest};
pub use volume::HostVolumeRequest;
pub use what_if::{WhatIfAdd, WhatIfNodes, WhatIfRequest, WhatIfRun, WhatIfScale};
