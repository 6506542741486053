//! The directory of an allocation: how it is laid out, made, browsed and removed.
//!
//! ```text
//!  <alloc_dir>/<id>                            closed to other users of the host
//!  <alloc_dir>/<id>/alloc/{data,logs,tmp}      shared by the tasks
//!  <alloc_dir>/<id>/<task>/{local,secrets,tmp} secrets is a tmpfs of mode 0700
//!  <alloc_dir>/.<id>.downloads/<task>          an artifact while it is fetched
//! ```
//!
//! Must never do: know a job; follow a link that a task made out of its allocation.

mod browse;
mod create;
mod durable;
mod inside;
mod layout;
mod pack;
mod remove;
mod sticky;
mod unpack;

pub use browse::FileEntry;
pub(crate) use browse::{list, open, stat};
pub(crate) use create::{Barrier, CreateError, create_alloc, create_task, open_inside, write_payload};
pub(crate) use durable::{sync_layout, sync_trees, sync_whole};
pub(crate) use inside::{Outside, inside};
pub(crate) use layout::{AllocPaths, secrets_of};
pub(crate) use pack::pack;
pub(crate) use remove::{remove_alloc, remove_secrets};
pub(crate) use sticky::{
    has_data, has_disk, is_host_failure, mark_occupied, mark_vacant, move_disk, read_marker, settle_moves,
    tasks_with_data,
};
pub(crate) use unpack::unpack;
