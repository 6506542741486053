//! Differential tests against Nomad: scenarios run on both programs, and their observations are compared.
//!
//! `testdata/compare/README.md` describes the format. The shell scripts that a run executes are in `xtask/compare`.

mod agent_config;
mod archive;
mod command;
mod parallel;
mod programs;
mod recording;
mod runner;
mod scenario;
mod sequences;

pub(crate) use command::{compare, quick_replay, run_scenario};
pub(crate) use sequences::sequences;
