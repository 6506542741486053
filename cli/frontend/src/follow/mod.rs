//! Following an evaluation and its deployment until they settle.
//!
//! Purpose: the monitor of `job run` and `job stop`. What is said is decided in [`EvalMonitor`]; `monitor` asks and
//! prints.
//! Limits: ends with the deployment; a placement that failed ends it at once.

mod dependencies;
mod deployment;
mod drain;
mod empty_disks;
mod eval;
mod lost_work;
mod monitor;
mod operation;
mod outcome;
mod retry;
mod task_news;
mod task_reporter;
mod unhealthy;

pub use dependencies::{dependency_lines, unmet_dependencies};
pub use deployment::deployment_block;
pub use drain::DrainMonitor;
pub use empty_disks::empty_disks;
pub use eval::{EvalMonitor, Verdict};
pub use lost_work::DrainedWork;
pub use monitor::{Monitor, monitor_deployment, say};
pub use operation::next_step;
pub use outcome::{follow_and_report, follow_into};
pub(crate) use retry::may_pass;
pub use retry::{patiently, with_leader};
pub use task_news::TaskNews;
pub use task_reporter::TaskReporter;
