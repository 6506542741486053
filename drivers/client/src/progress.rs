//! Progress of an allocation: what it waits for and what has happened to its tasks, as a client's metrics count it.
//!
//! Limits: kills for lack of memory are counted since this agent started.

/// The reason why an allocation has not started yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AllocWait {
    /// The allocation that it replaces has not ended.
    Blocked,
    /// It fetches the data of that one from another node.
    Migrating,
}

/// The event counters of one task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TaskCounts {
    /// The number of restarts.
    pub restarts: u32,
    /// The number of times it was killed for lack of memory.
    pub oom_kills: u32,
    /// Whether it has failed for good.
    pub failed: bool,
}
