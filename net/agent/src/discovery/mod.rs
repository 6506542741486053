//! Discovery of agents through Consul, where each registers itself, and through the commands of `retry_join`.
//!
//! Both only supply addresses. Who may join is decided by certificates and keys, as for any other address.

mod advertise;
mod catalog;
mod commands;
mod join;

pub(crate) use advertise::Advertisement;
pub(crate) use commands::JoinCommands;
pub(crate) use join::AutoJoin;

/// Addresses that are taken from one lookup.
const MAX_SERVERS: usize = 32;

/// Names an agent's region in the metadata of its services, and tells them from those of a Nomad in the same Consul.
const REGION: &str = "nomadctl-region";
