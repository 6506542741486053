//! The interface between the client and whatever runs tasks, and the suite that every driver passes.
//!
//! Plain data and one trait; no processes, no runtime. Drivers live in `drivers/builtin`, the caller in
//! `drivers/client`; what a driver must do is written down, and tested, in [`conformance`].

#![forbid(unsafe_code)]

#[cfg(feature = "conformance")]
pub mod conformance;
mod contract;
mod dns;
mod error;
mod exec;
mod exit;
mod fingerprint;
mod handle;
pub mod signal;
mod stats;
mod task;
mod task_name;

pub use contract::{
    BoxFuture, Capabilities, Driver, DriverNetwork, FsIsolation, ImagePull, KeepAlloc, Leftovers, OutputGap,
    PortTarget, PullObserver, StopRequest,
};
pub use dns::DnsOverrides;
pub use driver_config as config;
pub use error::{RecoverError, StartError, TaskError};
pub use exec::{ExecExit, ExecRequest, ExecSession, TerminalSize};
pub use exit::{ExitResult, exit_code};
pub use fingerprint::{Fingerprint, Health};
pub use handle::{HandleError, TaskHandle};
pub use stats::{CpuStats, MAX_PROCESSES, MemoryStats, ProcessStats, TaskStats};
pub use task::{
    ConfigMap, DevEndpoint, Device, GroupDns, LogConfig, Mount, Propagation, Resources, SharedCores,
    TaskConfig, TaskDirs, TaskId, TaskNetwork, TaskPort,
};
