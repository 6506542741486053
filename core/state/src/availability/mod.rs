//! The one count of a group's unavailable instances, which deployments, drains and rolling restarts share.
//!
//! Each of them has a limit of its own, and asks [`Availability::take`] before it stops an instance. `apply` must not ask: the rules
//! would then be part of what old logs mean.

mod checks;
mod condition;
mod count;
mod doubt;
mod failed_rollout;
mod scale_in;
mod victims;
mod wait;

pub use checks::HealthBlock;
pub use condition::{Condition, was_unknown};
pub use count::{Availability, is_instance};
pub use doubt::is_in_grace;
pub(crate) use failed_rollout::KEEPS_FAILURES;
pub use failed_rollout::differs_only_in_counts;
pub use scale_in::{is_cut_off, is_down, is_working};
pub use wait::Wait;
