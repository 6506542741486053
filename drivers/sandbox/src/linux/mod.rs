//! The Linux back end.

pub mod descendants;
#[cfg(feature = "tokio")]
pub mod host_events;
pub mod landlock;
pub(crate) mod mounts;
pub mod pidfd;
pub(crate) mod resolve;
pub mod session;
pub mod tcp;
