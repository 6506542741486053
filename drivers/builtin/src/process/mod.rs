//! Shared code of the drivers that run a task under an executor: holding tasks, limits, users.

mod cgroup;
mod command;
mod denied;
mod driver;
mod handle;
pub(crate) mod host_command;
#[cfg(test)]
mod names;
mod runnable;
mod tasks;
mod user;

pub use self::driver::ProcessDriver;
pub(crate) use self::driver::ProcessKind;
pub use cgroup::limits;
pub(crate) use cgroup::own_group;
pub(crate) use runnable::make_runnable;
pub(crate) use tasks::{Tasks, logs, network, text};
pub(crate) use user::{DeniedIds, check as check_user};
