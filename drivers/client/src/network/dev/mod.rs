//! Networks of a dev cluster without root. Docker makes them, publishes their ports and resolves the names of containers.
//!
//! Limits: only `docker` tasks can join. Services on the host are reached by TCP, unless they listen on all addresses.

mod holders;
mod join;
mod relay;
mod upkeep;

pub(crate) use holders::watch_holders;
pub(super) use join::join;
pub(crate) use join::{is_gone, is_wanted};
pub(crate) use upkeep::keep_reachable;
