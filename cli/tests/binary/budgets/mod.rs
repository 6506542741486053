//! Generated input just above each limit, and as large as it may be, against a server that is capped at 1 GB.

pub(crate) mod answers;
pub(crate) mod bodies;
pub(crate) mod filters;
pub(crate) mod hcl;
mod server;
