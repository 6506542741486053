//! Confinement of tasks and control of their processes: cgroups, pidfds, paths opened beneath a root, spawning.
//!
//! Each `unsafe` block says why it is sound. The crate never decides anything (the executor and the client do) and never
//! touches a cgroup outside the name that its caller gave.
//!
//! `linux` and `posix` have the same modules. The second back end offers no cgroups, isolation or networks.

pub mod acl;
#[cfg_attr(not(posix), path = "linux/mod.rs")]
#[cfg_attr(posix, path = "posix/mod.rs")]
mod backend;
pub mod beneath;
pub mod cgroup;
mod endings;
pub mod isolate;
pub mod mount_table;
pub mod neighbours;
pub mod network;
pub mod open_files;
pub mod own_memory;
#[cfg(feature = "tokio")]
pub mod relay;
pub mod secrets;
pub mod spawn;
pub mod streams;
pub mod user;
#[cfg(feature = "tokio")]
pub mod watch;

#[cfg(feature = "tokio")]
pub use backend::host_events;
pub use backend::{descendants, landlock, pidfd, session, tcp};
pub use os::{own_limits, proc_stat};
