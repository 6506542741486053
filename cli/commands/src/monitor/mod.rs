//! `monitor` and `monitor export`: the log of an agent.

mod export;
mod follow;

pub(super) use follow::MonitorArgs;
