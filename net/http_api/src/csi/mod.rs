//! The servers' calls to CSI plugins, shared by the routes and by the leader's publisher.

mod locks;
mod plugin;
mod publish;

pub use locks::VolumeLocks;
pub(crate) use plugin::{PATIENCE, Plugin};
pub use publish::{Attempt, advance};
