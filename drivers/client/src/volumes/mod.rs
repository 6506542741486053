//! Dynamic volumes of this node: made and deleted by plugins, kept in mind over restarts, offered with the node.
//!
//! Limits: a volume is a directory; what a plugin does beside it is its own business.

mod keep;
mod plugin;

pub use keep::VolumeError;
pub(crate) use keep::{Volumes, create, delete, register};
pub use plugin::PluginError;
