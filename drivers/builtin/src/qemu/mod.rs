//! `qemu`: a virtual machine from an image of the allocation, or from one that the agent allows.
//!
//! The machine is a program of the host under an executor. Its memory is what the task asks for; its ports are forwarded by
//! QEMU itself. Asked to stop, it is told that its power button was pressed (`graceful_shutdown`), or ended at once.
//!
//! Limits: no commands and no signals inside. The image is looked up below its directory without leaving it, but QEMU
//! opens it by name a moment later: whoever may write there at that very time can still exchange it.

pub(crate) mod config;
mod driver;
mod fingerprint;
mod monitor;
mod options;
pub(crate) mod settings;
mod spec;
#[cfg(test)]
mod tests;

pub use driver::{Qemu, QemuKind};
pub use options::QemuOptions;
pub use settings::QemuSettings;

/// The keys that the driver takes.
pub const KEYS: ::driver::config::DriverKeys =
    ::driver::config::DriverKeys { driver: "qemu", task: config::FIELDS, plugin: settings::FIELDS };
