//! Fingerprints of a host: the attributes and resources of a node.
//!
//! Reads `/proc`, `/sys`, `/etc` and the interfaces, all of it in milliseconds, and asks the driver of the GPUs; nothing
//! here asks a cloud or the network. Each part is a file and a function of its sources, so that tests give it files of
//! other hosts.

#![forbid(unsafe_code)]

mod arch;
mod cgroup;
mod collect;
mod cpu;
pub mod cpu_list;
pub mod gpu;
mod host;
mod kernel;
mod memory;
mod network;
mod nomad;
mod numa;
mod program;
mod sources;
mod storage;

pub use collect::{Fingerprint, FingerprintError, Options, collect, interfaces};
pub use cpu::{Core, Cpu};
pub use memory::total_bytes as total_memory;
pub use network::{Address, Interface, default_route, is_container_bridge};
pub use program::find_program;
pub use sources::Sources;
pub use storage::Storage;
