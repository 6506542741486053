//! The files that the proxies of the service mesh work from: listeners from the job, routes from the catalog, and
//! certificates from the servers.

mod credentials;
mod listeners;
mod routes;
mod upkeep;

pub(crate) use listeners::is_beside_own_tasks;
pub(crate) use upkeep::{directory, follow, prepare, remove};
