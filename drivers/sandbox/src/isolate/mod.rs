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
mod plan;
mod request;
#[cfg(posix)]
mod unavailable;

#[cfg(not(posix))]
mod child;
#[cfg(not(posix))]
mod enter;
#[cfg(not(posix))]
mod fence;
#[cfg(not(posix))]
mod filter;
#[cfg(not(posix))]
mod merge;
#[cfg(not(posix))]
pub(crate) mod mounts;
#[cfg(not(posix))]
mod prepare;
#[cfg(not(posix))]
mod rules;
#[cfg(not(posix))]
mod spawn;
#[cfg(not(posix))]
mod support;
#[cfg(not(posix))]
mod texts;

pub use capability::{CapabilityChange, CapabilitySet};
pub use plan::{Bind, Plan, PrepareError, Rights, Share, Spread};
pub use request::{Isolated, SpawnError};
#[cfg(posix)]
pub use unavailable::{Entrance, Prepared, missing, prepare, spawn};
#[cfg(not(posix))]
pub use {
    enter::Entrance,
    prepare::{Prepared, prepare},
    spawn::spawn,
    support::missing,
};
