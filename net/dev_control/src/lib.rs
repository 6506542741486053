//! Control of dev clusters from outside: their options, their records on the host, and the socket that takes orders.
//!
//! Must never do: start or stop an agent; `agent::dev` does.

#![forbid(unsafe_code)]

mod options;
mod order;
pub mod owner;
mod share;
pub mod socket;

pub use options::{DevOptions, MAX_AGENTS, MAX_REGIONS, MAX_SIM_NODES};
pub use order::Order;
pub use share::Share;
