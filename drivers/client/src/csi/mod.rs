//! CSI on a node: the tasks that are storage plugins, and the volumes that they mount for other tasks.
//!
//! ```text
//!  claim from a server ▶ record ▶ stage ▶ publish ▶ tasks run ▶ unpublish ▶ unstage after the last ▶ forget the record
//! ```
//!
//! A mount is recorded before the plugin is called, and every call may be repeated, so the agent can be killed at any
//! point. Unmounting needs no server. Nothing here removes a volume's directory recursively.

mod capability;
mod controller;
mod endpoint;
mod layout;
mod mount;
mod node;
mod plugin_task;
mod plugins;
mod proto;
mod requests;
mod supervise;
mod unmount;

pub(crate) use mount::{mount_all, repair};
pub(crate) use plugin_task::{add_to_task, endpoint_variable};
pub(crate) use requests::answer;
pub(crate) use supervise::supervise;
pub(crate) use unmount::{end_alloc, run, unmount_leftovers};
