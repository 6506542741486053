//! `dev`: a whole cluster in this process with the jobs being worked on, or a request to one that is running.
//!
//! `serve` owns the cluster, and `project` the loop that submits job files and reacts to edits.

mod args;
mod build;
mod control;
mod detach;
mod disks;
mod job_source;
mod job_status;
mod output;
mod ports;
mod privileges;
mod project;
mod restart;
mod resume;
mod serve;
mod status;
mod stop;
mod watch;

pub(crate) use args::DevArgs;
pub(crate) use control::VERBS;
