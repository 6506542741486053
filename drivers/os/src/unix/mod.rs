//! Linux and macOS.

#[cfg_attr(not(posix), path = "linux/mod.rs")]
#[cfg_attr(posix, path = "posix/mod.rs")]
mod backend;
pub mod desktop;
pub mod fs;
pub mod helper;
pub mod host;
mod job_control;
pub mod net;
pub mod own_limits;
pub mod proc_stat;
pub mod process;
pub mod signals;
pub mod supervisor;
pub mod terminal;
pub mod watchdog;
