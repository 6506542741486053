//! Runner for test programs with their own `main`: libtest-mimic, with declared requirements.
//!
//! A test whose [`Need`]s are not met is reported as ignored, with the reason. Under `--include-ignored`, which
//! `cargo xtask test` passes, it fails instead if running as root or installing something would have let it run.
//!
//! Limits: a dev-dependency only. A POSIX shell and its tools, coreutils, util-linux, tar and gzip are taken for granted.

#![forbid(unsafe_code)]

mod need;
mod suite;
mod wait;

pub use need::{DOCKER, IPV6, Need, PODMAN, POSTGRES};
pub use suite::{Group, Suite, Test};
pub use wait::{eventually, wait_for};
