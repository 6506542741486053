//! One task of an allocation, from its block to what a driver starts.

mod context;
mod env;
mod interpolate;
mod long_metadata;
mod ports;
mod resolve;
mod unsupported;

pub(crate) use context::AllocContext;
pub(crate) use env::{DENIED_ENVIRONMENT, service_environment};
pub(crate) use interpolate::{NO_SECRETS, Scope};
pub(crate) use long_metadata::note_of_long_metadata;
pub(crate) use ports::{known_ports, own_ports};
pub(crate) use resolve::{ResolveError, Scene, resolve};
pub(crate) use unsupported::{unsupported_in_group, unsupported_in_task};
