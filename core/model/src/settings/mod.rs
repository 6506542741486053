//! Settings of operators that the deciding code follows: plain values with their defaults.

pub mod algorithm;
mod auth_method;
mod autopilot;
mod integrations;
mod introduction;
mod job_kind;
mod job_limits;
mod node;
mod queue;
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
pub use queue::{QueueConfig, QueueConfigDraft, QueueConfigError};
pub use retention::{ClientGcOptions, GcOptions, RootKeyLifetimes};
pub use scheduler::{PreemptionConfig, PreemptionConfigDraft, SchedulerConfig, SchedulerConfigDraft};
