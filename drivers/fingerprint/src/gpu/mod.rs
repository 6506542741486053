//! The GPUs of a host: what they are, which files lead to them, how busy they are.
//!
//! NVIDIA's are asked by the library of their driver, which is loaded when there is one; AMD's stand in `/sys`.
//! Limits: 256 GPUs, parts of them included.

mod amd;
mod card;
mod gpus;
mod nvidia;
#[cfg(not(target_os = "linux"))]
mod nvml_fallback;
mod reading;
mod settings;

pub use card::{Gpu, Vendor, groups};
pub use gpus::Gpus;
pub use reading::{GpuUsage, Reading};
pub use settings::GpuSettings;

/// GPUs and parts of them that are looked at.
const MAX_GPUS: usize = 256;
