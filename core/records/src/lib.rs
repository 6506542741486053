//! Records that hold no job: nodes, evaluations, deployments, variables, and the states of allocations and tasks.
//!
//! `model` exports them all. They are apart from it so that they are not compiled again when a job gets a field or a rule.
//!
//! Must never do: I/O, read a clock, draw random numbers; know more of a job than its key.

#![forbid(unsafe_code)]
#![warn(clippy::wildcard_enum_match_arm)]
#![warn(missing_docs)]

mod alloc;
mod cluster_id;
mod deployment;
mod eval;
mod job_key;
mod job_records;
pub mod lookup;
mod node;
mod node_set;
mod root_key;
mod service;
mod signed;
mod variable;
mod word;

pub use alloc::*;
pub use cluster_id::*;
pub use deployment::*;
pub use eval::*;
pub use job_key::*;
pub use job_records::*;
pub use node::*;
pub use node_set::*;
pub use root_key::*;
pub use service::*;
pub use signed::*;
pub use variable::*;
pub use word::ParseWordError;

use primitives::*;
use settings::*;
