//! Docker for dev clusters: the user's context, and networks for clients that cannot make their own.
//!
//! Everything goes through the daemon's API, so it needs no root and works with a daemon in a virtual machine.

mod context;
mod host;
pub(crate) mod names;
mod networks;

pub use context::{ContextError, context_endpoint};
pub use host::HostAccess;
pub use names::update_hosts;
pub use networks::{GroupEndpoint, NetworkError, Networks, remove_networks};
