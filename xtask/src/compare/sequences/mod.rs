//! Generated scenarios: a seed gives a job and a sequence of changes, which must leave Nomad and nomadctl in the same state.
//!
//! The job, its actions and its observations are the files `xtask/compare/sequence*`.

mod batch;
mod command;
mod exclusions;
mod generate;
mod sequence;
mod shrink;

pub(crate) use command::sequences;
