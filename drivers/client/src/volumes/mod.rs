//! Dynamic volumes of this node: made and deleted by plugins, restored after restarts, offered with the node.
//!
//! Limits: a volume is a directory; what a plugin does beside it is its own business.

mod change;
mod moves;
mod plugin;
mod presence;
mod store;
mod throttle;

pub use change::VolumeError;
pub(crate) use change::{create, delete, register};
pub(crate) use moves::{VolumeCopy, copies};
pub use plugin::PluginError;
pub(crate) use plugin::{is_program, version as plugin_version};
pub(crate) use presence::{check, restore};
pub(crate) use store::{Absence, Volumes, describe};
