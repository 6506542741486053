//! The client agent: runs the allocations of one node as the machines of `core/lifecycle` decide.
//!
//! [`Client::start`] reads the state of an earlier agent, takes its tasks over, registers the node by the
//! [`ServerLink`] and then runs whatever the servers assign. Three loops do it: the *session* talks to the
//! servers, the *engine* owns every allocation, the *reporter* sends what changed. Simulated nodes ([`SimNode`])
//! are the same client with the mock driver and without files.
//!
//! Modules import only from earlier lines of this list, and from their left:
//!
//! 1. `alloc_dir`, `background`, `clock`, `disk_store`, `config`, `identity`, `outage`, `progress`, `setup_error`
//! 2. `message`, `notes`, `downloads`, `server_link`, `reports`, `foreign`, `node_record`
//! 3. `drivers`, `devices`
//! 4. `state_db`, `volumes`, `shared`, `csi`, `task`, `watchers`, `credentials`, `templates`, `services`, `catalog`, `dns`, `network`, `proxies`
//! 5. `consent`, `epoch`, `setup`, `postponed`, `remains`, `stats`, `usage`, `gc`, `migrate`, `node`, `external`, `sweep`
//! 6. `session`, `engine`, `client`, `start`
//!
//! `cargo xtask tidy` refuses an import circle.
//!
//! Must never do: decide what a task does next (the machines do), speak a network protocol (`agent::server_link` does), touch
//! a file, group or process outside the directories and the cgroup of its configuration.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod alloc_dir;
mod background;
mod catalog;
mod client;
mod clock;
mod config;
mod consent;
mod credentials;
mod csi;
mod devices;
mod disk_store;
mod dns;
mod downloads;
mod drivers;
mod engine;
mod epoch;
mod external;
mod foreign;
mod gc;
mod host;
mod identity;
mod inspect;
mod message;
mod migrate;
mod network;
mod node;
mod node_record;
mod notes;
mod outage;
mod permissions;
mod plugin_call;
mod plugin_versions;
mod postponed;
mod progress;
mod proxies;
mod remains;
mod reports;
mod server_link;
mod services;
mod session;
mod setup;
mod setup_error;
mod shared;
mod shutdown;
mod start;
mod state_db;
mod stats;
mod sweep;
mod task;
mod templates;
mod traffic;
mod usage;
mod volumes;
mod watchers;

pub use alloc_dir::FileEntry;
pub use artifact::Limits as ArtifactLimits;
pub use builtin::{ExecSettings, QemuSettings, RawExecSettings};
pub use client::{Client, LocalAlloc};
pub use config::driver_table::{DRIVERS, DriverRow, Offered};
pub use config::{
    AddressFamily, ArtifactSettings, Config, DevNetworks, DeviceSettings, DnsSettings, DriverSettings,
    FINGERPRINTS, NameFilter, NetworkSettings, NodeSettings, ResourceSettings, SharedHost, SimGpus,
    SimMachine, SimNode, StartGate, TemplateSettings, VolumeSettings, Withheld, parse_network,
};
pub use dataplane::Counts as TrafficCounts;
pub use disk_store::{DeleteDiskError, DiskLabel, DiskOwner, DiskStore, LockedDisks, StoredDisk};
pub use docker::DockerSettings;
pub use docker::dev::{context_endpoint as docker_context_endpoint, remove_networks as remove_dev_networks};
pub use docker::podman::PodmanSettings;
pub use driver::config::ConfigErrors;
pub use driver::{BoxFuture, ExecExit, ExecRequest, ExecSession, TerminalSize};
pub use engine::MoveError;
pub use files::LockError;
pub use fingerprint::gpu::{GpuSettings, GpuUsage, Reading};
pub use fingerprint::is_container_bridge;
pub use identity::IdentityError;
pub use inspect::kept_state;
pub use integrations::{ConsulSettings, KeptConnection, RemoteError, RetryPolicy, VaultSettings};
pub use message::ControlError;
pub use node::metadata::Metadata;
pub use plugin::{DeviceStats, PluginConfig};
pub use progress::{AllocWait, TaskCounts};
pub use sandbox::cgroup::GroupName as CgroupName;
pub use sandbox::mount_table::remove_tree;
pub use server_link::{
    DataAnswer, DataPlace, DataRequest, LinkError, Registered, Registration, ServerLink, Watched,
};
pub use shared::checks::{CheckResult, CheckStatus};
pub use shutdown::ShutdownMode;
pub use start::StartError;
pub use state_db::{NodeVolume, StateError};
pub use stats::{AllocStats, CpuCore, DiskStats, HostMemory, HostStats, TaskUsage, UsageOfTask};
pub use sweep::{Roots, sweep_leftovers};
pub use traffic::Traffic;
pub use volumes::{PluginError, VolumeError};
