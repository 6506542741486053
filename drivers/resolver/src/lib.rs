//! The DNS server of a client: `nomadctl resolver`, one process for all tasks of a node.
//!
//! ```text
//!  agent ── writes ──▶ settings.json, NAMESPACE.zone.json ◀── reads when asked ── resolver ◀── tasks
//! ```
//! It knows nothing but those files, so it answers while the agent or the servers are away. The source address of a
//! query says which namespace asks. It ends when the settings are gone, or no allocation has used it for a while.
//!
//! Must never do: answer another host; show a namespace the services of another.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod answer;
mod directory;
mod forward;
mod name;
mod process;
mod quota;
mod resolv_conf;
mod server;
mod sources;

pub use directory::{Directory, Instance, Settings, Zone};
pub use process::{SUBCOMMAND, main};
