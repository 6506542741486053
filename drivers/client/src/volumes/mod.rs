//! Dynamic volumes of this node: made and deleted by plugins, kept in mind over restarts, offered with the node.
//!
//! Limits: a volume is a directory; what a plugin does beside it is its own business.

mod plugin;
mod store;

pub use plugin::PluginError;
pub use store::VolumeError;
pub(crate) use store::{Volumes, create, delete, register};
