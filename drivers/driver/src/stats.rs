//! Resource usage of a task. Counters only grow; rates are the reader's to compute.

/// Processes of a task whose usage is told.
pub const MAX_PROCESSES: usize = 256;

/// Usage of one task.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TaskStats {
    /// CPU.
    pub cpu: CpuStats,
    /// Memory.
    pub memory: MemoryStats,
    /// Processes and threads.
    pub pids: u64,
    /// Its processes, up to [`MAX_PROCESSES`]; none where the driver does not know them.
    pub processes: Vec<ProcessStats>,
    /// Time of the reading, in nanoseconds since the epoch.
    pub at_ns: u64,
}

/// Usage of one process of a task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProcessStats {
    /// Its pid.
    pub pid: i32,
    /// CPU.
    pub cpu: CpuStats,
    /// Resident memory, in bytes.
    pub rss: u64,
}

/// CPU time of a task since its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CpuStats {
    /// All of it, in nanoseconds.
    pub total_ns: u64,
    /// Processor time in user mode, in nanoseconds.
    pub user_ns: u64,
    /// Processor time in the kernel, in nanoseconds.
    pub system_ns: u64,
    /// Periods in which the task was throttled.
    pub throttled_periods: u64,
    /// Time throttled, in nanoseconds.
    pub throttled_ns: u64,
}

/// Memory of a task, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MemoryStats {
    /// Charged to the task now.
    pub usage: u64,
    /// The highest `usage` so far; 0 where it is not counted.
    pub max_usage: u64,
    /// Anonymous memory.
    pub rss: u64,
    /// Page cache.
    pub cache: u64,
    /// The part of `cache` that is shared memory or files of a tmpfs; 0 where it is not counted.
    pub shared: u64,
    /// Swapped.
    pub swap: u64,
    /// The kernel's for the task.
    pub kernel: u64,
}
