//! The allocation: one instance of a task group on one node. A hot record.

mod alloc_record;
mod ports;
mod resources;
mod update;

pub use alloc_record::{Alloc, AllocRare, AllocState, DeploymentHealth, NetworkStatus};
pub use resources::{Assigned, AssignedPort, AssignedTask, Exclusive};
pub use update::AllocUpdate;
