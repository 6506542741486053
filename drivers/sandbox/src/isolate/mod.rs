//! Running a process in a root, namespaces and a set of rights of its own.
//!
//! ```text
//!   Plan ──prepare()──▶ Prepared ──spawn()──▶ first process of the task
//!    │   mounts are made here, detached:      joins its cgroups, unshares, attaches the mounts, pivots,
//!    │   errors have names, nothing shows     drops rights, filters system calls, execs
//! ```
//!
//! Our own code instead of `libcontainer` (tried: 22–55 ms for each start, a bundle on disk, no filter of system calls
//! without a C library, v1 groups only on hybrid hosts, over a hundred crates): a start takes a third longer than a plain
//! one (6 ms in all on two idle cores), makes no file besides empty mount points, and leaves the executor as small as it
//! was. The price is `unsafe` in this crate only.
//!
//! The mounts of a task exist in its own mount namespace and nowhere else: they go with its last process, and whoever
//! removes the directory of an allocation cannot reach the host through one of them. Sources are opened once and
//! mounted by descriptor; mount points are opened beneath the root without following links, because an earlier run of
//! the task may have prepared them.
//!
//! Limits: Linux 5.12 (`mount_setattr`); no user namespaces; programs of another architecture than the host's are killed
//! by the filter.

pub mod capability;
mod child;
mod enter;
mod fence;
mod filter;
mod merge;
pub(crate) mod mounts;
mod plan;
mod prepare;
mod rules;
mod spawn;
mod support;

pub use capability::{CapabilityChange, CapabilitySet};
pub use enter::Entrance;
pub use plan::{Bind, Plan, PrepareError, Rights, Share, Spread};
pub use prepare::{Prepared, prepare};
pub use spawn::{Isolated, SpawnError, spawn};
pub use support::missing;
