//! The directory of an allocation: how it is laid out, made, browsed and removed.
//!
//! ```text
//!  <alloc_dir>/<id>/alloc/{data,logs,tmp}      shared by the tasks
//!  <alloc_dir>/<id>/<task>/{local,secrets,tmp} secrets is a tmpfs of mode 0700
//! ```

mod browse;
mod create;
mod layout;
mod pack;
mod postponed;
mod remove;
mod sticky;
mod unpack;

pub use browse::FileEntry;
pub(crate) use browse::{list, open, stat};
pub(crate) use create::{CreateError, create_alloc, create_task, open_inside, write_payload};
pub(crate) use layout::AllocPaths;
pub(crate) use pack::pack;
pub(crate) use postponed::{remove_or_postpone, remove_postponed};
pub(crate) use remove::{remove_alloc, remove_secrets};
pub(crate) use sticky::take_data;
pub(crate) use unpack::unpack;
