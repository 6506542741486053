//! Admission control: the one path by which a job gets into the state.
//!
//! Requests build their commands from an [`AdmittedJob`], which only [`admit`] can make.
//!
//! Limits: whether the caller may use an endpoint in a namespace is checked by its route. Quotas are enforced by the scheduler.

mod admit;
mod dependencies;
mod extensions;
mod isolation;
mod namespace_defaults;
mod namespace_rules;
mod run_duration;
mod server_fields;
mod submitter;

pub use admit::{AdmittedJob, Operation, admit};
pub(super) use isolation::check_growth;
pub use isolation::unconfined_jobs;
pub use namespace_defaults::apply_namespace_defaults;
pub(super) use namespace_rules::check_priority as check_namespace_priority;
pub use submitter::Submitter;
