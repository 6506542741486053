//! Validation of jobs, which finds all errors at once. One noun a file.
//!
//! Texts follow the layout that clients of the API know: a count, then one line an error, nested by group and
//! task. Limits: looks at the job alone; whether its namespace and node pool exist is the server's to check.

mod admission;
mod bounds;
mod constraint;
mod dependency;
mod files;
mod gang;
mod group;
mod identity;
mod job;
mod network;
mod periodic;
mod policy;
mod report;
mod service;
mod sources;
mod task;
mod volume;
mod warnings;

pub use bounds::MAX_JOB_BYTES;
pub(super) use report::Problems;
pub use report::{Report, errors_occurred};
