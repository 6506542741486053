//! Options that the driver gets from its agent.

use std::path::PathBuf;

use executor::link::Program;

use super::QemuSettings;

/// Configuration of the driver.
#[derive(Clone, Debug)]
pub struct QemuOptions {
    /// The settings of `plugin "qemu"`.
    pub settings: QemuSettings,
    /// The program that is an executor.
    pub executor: Program,
    /// Directory for the executors' state, one directory per task; never inside an allocation.
    pub state_root: PathBuf,
}
