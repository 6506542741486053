//! `operator debug`: everything that helps to find a fault, in one file.
//!
//! Variables, tokens, keys and the text of dispatched payloads are never asked for.

mod agents;
mod args;
mod bundle;
mod capture;
mod consul_vault;
mod shared_bundle;

pub(crate) use args::DebugArgs;
