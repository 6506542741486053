//! Clients of Vault (or OpenBao) and Consul, and the timing of requests to them.
//!
//! A failure is either an outage, which is waited out however long it takes, or a refusal, which is retried a limited
//! number of times.

mod consul;
mod exchange;
mod lease;
mod pacer;
mod retry;
#[cfg(test)]
mod tests;
mod vault;

pub use consul::ConsulSettings;
pub(crate) use consul::attributes as consul_attributes;
pub use exchange::RemoteError;
pub(crate) use exchange::{encode_path, strings};
pub(crate) use lease::Lease;
pub(crate) use pacer::Pacer;
pub use retry::RetryPolicy;
pub(crate) use retry::{Backoff, chance};
pub use vault::VaultSettings;
pub(crate) use vault::{Vault, VaultServer, attributes as vault_attributes};
