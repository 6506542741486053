//! Services of an allocation: what of them is registered, and the checks that tell whether they work.
//!
//! Services are registered with our own servers. One whose provider is Consul goes to the Consul agent of the host where
//! one is configured, and to the servers otherwise.

mod check;
mod check_spec;
pub(crate) mod consul;
mod consul_checks;
mod consul_format;
mod consul_requests;
mod digest;
mod grpc;
mod http;
mod offer;
mod redirect;
mod registration;
mod script;
mod sidecar;
mod tcp;
mod watch;

pub(crate) use crate::shared::consul::OfConsul;
pub(crate) use check::CheckSpec;
pub(crate) use check_spec::host_and_port;
pub(crate) use offer::{Offered, ServiceContext, notes, offers, want_addresses_of_drivers};
pub(crate) use registration::report_registration;
pub(crate) use watch::Watch;
