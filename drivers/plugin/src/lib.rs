//! External task drivers and device plugins: programs that speak gRPC after go-plugin's handshake.
//!
//! Every agent start launches new plugin processes, and a plugin that exits or hangs is launched again. Tasks live outside
//! of their plugin and are handed to each new process. A failing plugin must never stop the agent or affect other drivers.

#![forbid(unsafe_code)]

mod devices;
#[cfg(feature = "fixture")]
pub mod fixture;
mod handshake;
mod output;
mod process;
mod proto;
mod reflection;
mod registry;
mod schema;
mod session;
mod settings;
mod supervisor;
mod tasks;

pub use devices::{DeviceStats, Reservation};
pub use registry::{Plugins, TaskEvent, remove_leftovers};
pub use settings::{Host, PluginConfig};
