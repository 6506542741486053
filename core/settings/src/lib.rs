//! Settings of operators that the deciding code follows: plain values with their defaults.
//!
//! They are apart from `model`, which exports them as well, so that the crates that read them (`agent_config`,
//! `client_config`, `login`) are not compiled again when a job gets a field.
//!
//! Must never do: read a file; know a job, a node or an allocation.

#![forbid(unsafe_code)]
#![warn(clippy::wildcard_enum_match_arm)]
#![warn(missing_docs)]

pub mod algorithm;
mod auth_method;
mod autopilot;
mod integrations;
mod introduction;
mod job_kind;
mod job_limits;
mod node;
mod retention;
mod scheduler;

pub use algorithm::AlgorithmError;
pub use auth_method::{AuthMethodConfig, AuthMethodConfigDraft};
pub use autopilot::AutopilotConfig;
pub use integrations::{DefaultIdentity, Integrations};
pub use introduction::{Enforcement, IntroductionRules};
pub use job_kind::{JobKind, ParseJobKindError};
pub use job_limits::JobLimits;
pub use node::{HostNetwork, HostVolume, PortRange, Reserved, VolumeTerms};
pub use retention::{ClientGcOptions, GcOptions, RootKeyLifetimes};
pub use scheduler::{PreemptionConfig, PreemptionConfigDraft, SchedulerConfig, SchedulerConfigDraft};
