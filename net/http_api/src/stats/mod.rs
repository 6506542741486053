//! Measurements and facts of a host, which the agent fills in and the routes answer with.

mod alloc;
mod devices;
mod facts;
mod host;

pub use alloc::{AllocStatistics, CpuStatistics, MemoryStatistics, ResourceStatistics, TaskStatistics};
pub use api::view::CheckStatus;
pub use devices::{DeviceGroupStatistics, DeviceReading, DeviceReadings, DeviceStatistics, GpuStatistics};
pub use facts::{HostAddress, HostFacts, MountedDisk};
pub use host::{CoreStatistics, DiskStatistics, HostMemoryStatistics, HostStatistics};
