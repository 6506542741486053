//! The proxy of the service mesh: `nomadctl connect-proxy`, one process with one thread for each `connect` block.
//!
//! ```text
//!  task ─ 127.0.0.1:8080 ─▶ outbound ══ mutual TLS ══▶ inbound ─ 127.0.0.1:9001 ─▶ task
//!                           routes: who is healthy      routes: who may call
//! ```
//! It knows nothing but the three files of its [`Directory`], which the agent replaces. So it goes on with what it has
//! while the agent or the servers are away.
//!
//! Must never do: pass a byte before both identities and the intentions are checked; keep root after it has its ports.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod balance;
pub mod config;
mod directory;
mod egress;
#[cfg(feature = "fixture")]
pub mod fixture;
mod greeting;
mod http;
mod inbound;
mod link;
mod listen;
mod memory;
mod outbound;
mod process;
mod proxy;
mod relay;
mod socket;
mod tls;

pub use directory::Directory;
pub use process::{SUBCOMMAND, main};
