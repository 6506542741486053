//! `job restart`: some allocations at a time, in place or by replacing them.
//!
//! `choose.rs` decides which and in which batches, `progress.rs` when one is done, and `run.rs` does it.
//! `rolling.rs` leaves all that to the servers.

mod choose;
mod progress;
mod rolling;
mod run;

pub(super) use run::RestartArgs;
