//! Reconciliation of the host: what the client has set up there is compared with what it should be, and repaired.
//!
//! Only what the agent owns is changed. The rest becomes a condition.

mod addresses;
mod halt;
mod limits;
mod reconcile;
pub(crate) mod strays;

pub(crate) use addresses::{await_addresses, leave_loopback, report_late_addresses};
pub(crate) use halt::{NoServers, halt};
pub(crate) use reconcile::run;
