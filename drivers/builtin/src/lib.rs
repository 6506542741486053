//! The drivers that ship inside the binary.
//!
//! A small driver is one file, as [`example`] is. A large one is a folder with these files: `config.rs` (the job's block), `driver.rs` (the trait
//! `Driver`, or `ProcessKind` for a [`ProcessDriver`]), `fingerprint.rs`, `tests.rs`.
//! None of them decides about restarts or allocations.

#![forbid(unsafe_code)]

pub mod example;
pub mod exec;
pub mod java;
mod mesh_proxy;
pub mod mock;
mod process;
mod program;
pub mod qemu;
pub mod raw_exec;

pub use exec::{Exec, ExecOptions, ExecSettings};
pub use java::java;
pub use mesh_proxy::{MeshProxyDriver, proxy_directory};
pub use mock::{Mock, MockOptions};
pub use process::{ProcessDriver, limits as task_limits};
pub use qemu::{Qemu, QemuOptions, QemuSettings};
pub use raw_exec::{RawExec, RawExecOptions, RawExecSettings};
