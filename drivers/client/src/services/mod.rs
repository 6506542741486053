//! Services of an allocation: what of them is registered, and the checks that tell whether they work.
//!
//! Services are registered with our own servers. One whose provider is Consul goes to the Consul agent of the host where
//! one is configured, and to the servers otherwise.

mod check;
pub(crate) mod consul;
mod consul_tokens;
mod grpc;
mod offer;
mod redirect;
mod results;
mod script;
mod watch;

pub(crate) use check::CheckSpec;
pub(crate) use consul::OfConsul;
pub(crate) use offer::{Offered, Place, notes, offers, want_addresses_of_drivers};
pub(crate) use results::Results;
pub use results::{CheckResult, CheckStatus};
pub(crate) use watch::Watch;
