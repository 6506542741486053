//! The base of the processes that carry tasks' traffic: the mesh's proxy and the DNS server.
//!
//! ```text
//!  agent ── settings ──▶ Directory ──▶ process: takes its ports ▶ gives up root ▶ serves ▶ drains
//!        ◀── ready, counters ──
//! ```
//! Such a process has one thread and knows only its [`Directory`], so it goes on while the agent or the servers are away.
//!
//! Must never do: talk to an agent; end at a signal that asks other programs to reload.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod directory;
mod log;
mod process;
mod work;

pub use directory::{Directory, parse};
pub use log::log;
pub use process::{Process, main};
pub use work::{Counts, Work};
