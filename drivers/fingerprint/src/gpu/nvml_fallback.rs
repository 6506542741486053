//! The methods that NVIDIA's library has only on Linux.

use nvml_wrapper::Device;
use nvml_wrapper::error::NvmlError;

pub(super) trait LinuxMethods {
    fn minor_number(&self) -> Result<u32, NvmlError> {
        Err(NvmlError::NotSupported)
    }

    fn is_in_persistent_mode(&self) -> Result<bool, NvmlError> {
        Err(NvmlError::NotSupported)
    }
}

impl LinuxMethods for Device<'_> {}
