//! A client of CSI plugins: the messages of the specification, and calls to a plugin's socket.
//!
//! Must never do: retry a call; know a volume of the cluster.

#![forbid(unsafe_code)]

mod endpoint;
pub mod proto;

pub use endpoint::{CALL_TIMEOUT, Endpoint};
