//! CSI volumes, against the strict driver in `testdata/csi-driver`.
//!
//! `NOMADCTL_CSI_LONG` adds the cases that take minutes.

pub(crate) mod failures;
mod jobs;
pub(crate) mod plugins;
pub(crate) mod postgres;
mod storage;
pub(crate) mod volumes;

pub(crate) use storage::PROGRAMS;

fn is_long() -> bool {
    std::env::var_os("NOMADCTL_CSI_LONG").is_some()
}
