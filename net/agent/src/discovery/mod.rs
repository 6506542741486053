//! Discovery of agents through Consul: each registers itself, and those without servers look them up.
//!
//! Consul only supplies addresses. Who may join is decided by certificates and keys, as for any other address.

mod advertise;
mod join;

pub(crate) use advertise::Advertisement;
pub(crate) use join::AutoJoin;

/// Names an agent's region in the metadata of its services, and tells them from those of a Nomad in the same Consul.
const REGION: &str = "nomadctl-region";
