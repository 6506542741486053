//! Confinement of tasks and control of their processes: cgroups, pidfds, paths opened beneath a root, spawning.
//!
//! The only crate of the workspace with `unsafe`; each block says why it is sound. It never decides anything (the
//! executor and the client do) and never touches a cgroup outside the name that its caller gave.

pub mod acl;
pub mod beneath;
pub mod cgroup;
pub mod descendants;
#[cfg(feature = "tokio")]
pub mod host_events;
pub mod isolate;
pub mod landlock;
pub mod mount_table;
pub mod neighbours;
pub mod network;
pub mod open_files;
pub mod own_limits;
pub mod own_memory;
pub mod pidfd;
pub mod proc_stat;
#[cfg(feature = "tokio")]
pub mod relay;
pub mod secrets;
pub mod session;
pub mod spawn;
pub mod streams;
pub mod tcp;
mod texts;
pub mod user;
#[cfg(feature = "tokio")]
pub mod watch;
