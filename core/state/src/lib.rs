//! The state store: the fold of the Raft log.
//!
//! [`State`] is every table of one region at one index. It is cheap to clone: tables are persistent ordered
//! maps that share what did not change, so a clone is a snapshot for ever ([`Snapshot`]). The only writer is
//! [`State::apply`], a function of its inputs: time, ids and random choices travel inside the [`Entry`].
//!
//! Must never do: I/O, read a clock, draw random numbers, leave a thread running, panic on any command. Rayon
//! shares the work of a large plan, and nothing else.

#![forbid(unsafe_code)]
#![warn(clippy::wildcard_enum_match_arm)]
#![warn(missing_docs)]

mod alloc_index;
pub mod apply;
pub mod availability;
mod builder;
mod check;
pub mod codec;
pub mod columns;
mod excerpt;
mod over_committed;
pub mod reschedule;
mod shared_metrics;
mod snapshot;
pub mod snapshot_format;
mod sorted_set;
pub mod storage;
mod store;
pub mod tables;
mod texts;
mod txn;
pub mod watch;
mod working;

pub use apply::{
    Applied, ApplyError, Author, Cause, Change, Command, Entry, FEATURE_LEVEL, Origin, Reply, Table,
    is_same_specification,
};
pub use builder::Builder;
pub use check::Violations;
pub use excerpt::Excerpt;
pub use snapshot::Snapshot;
pub use store::{Indexes, State};
pub use working::{News, Working};
