//! Clients of Vault (or OpenBao) and Consul, and the timing of requests to them.
//!
//! A failure is either an outage, which is waited out however long it takes, or a refusal, which is retried a limited
//! number of times. Responses count against a memory [`Budget`].
//!
//! Must never do: know a job or a task; leave a token in an error.

#![forbid(unsafe_code)]

mod budget;
mod connection;
mod consul;
mod exchange;
mod lease;
mod pacer;
pub mod redaction;
mod retry;
#[cfg(test)]
mod tests;
mod vault;

pub use budget::{Budget, Document, LimitError, MemoryUsage, Reservation};
pub use connection::KeptConnection;
pub use consul::ConsulSettings;
pub use consul::attributes as consul_attributes;
pub use exchange::RemoteError;
pub use exchange::{encode_path, strings};
pub use lease::Lease;
pub use pacer::Pacer;
pub use retry::RetryPolicy;
pub use retry::{Backoff, chance};
pub use vault::VaultSettings;
pub use vault::{Vault, VaultServer, attributes as vault_attributes, canonical_path};
