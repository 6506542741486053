//! A day of resource usage for the host and for each task, in files that outlast the agent and the allocation.

mod directory;
mod ring;
mod sampler;

pub(crate) use directory::UsageFiles;
pub(crate) use sampler::run;
