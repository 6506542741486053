//! Every GPU that operators let tasks have.

use std::sync::Arc;

use nvml_wrapper::Nvml;
use parking_lot::Mutex;

use super::{Gpu, GpuSettings, GpuUsage, MAX_GPUS, amd, nvidia};
use crate::sources::Sources;

/// The GPUs of a host. Each question blocks for some milliseconds; the first one for longer where NVIDIA's driver sleeps.
#[derive(Debug)]
pub struct Gpus {
    nvidia: GpuSettings,
    amd: GpuSettings,
    sources: Sources,
    /// The library of NVIDIA's driver, once it was there.
    library: Mutex<Option<Arc<Nvml>>>,
}

impl Gpus {
    /// Looks for nothing yet.
    #[must_use]
    pub fn new(nvidia: GpuSettings, amd: GpuSettings, sources: Sources) -> Self {
        Self { nvidia, amd, sources, library: Mutex::new(None) }
    }

    /// Returns what is there now, in the order of their drivers.
    #[must_use]
    pub fn find(&self) -> Vec<Gpu> {
        let mut found = Vec::new();
        if self.nvidia.enabled
            && let Some(library) = self.library()
        {
            found.extend(nvidia::find(&library, &self.sources, &self.nvidia));
        }
        if self.amd.enabled {
            found.extend(amd::find(&self.sources));
        }
        found.retain(|gpu| self.settings(gpu).offers(&gpu.id));
        found.truncate(MAX_GPUS);
        found
    }

    /// Returns how busy some GPUs are. One that does not say so is left out.
    #[must_use]
    pub fn usage(&self, gpus: &[Gpu]) -> Vec<GpuUsage> {
        let library = self.library.lock().clone();
        let usage = |gpu: &Gpu| {
            let readings = match gpu.vendor {
                super::Vendor::Nvidia => nvidia::readings(library.as_deref()?, &gpu.id)?,
                super::Vendor::Amd => amd::readings(&self.sources, &gpu.pci_bus)?,
            };
            Some(GpuUsage { vendor: gpu.vendor, model: gpu.model.clone(), id: gpu.id.clone(), readings })
        };
        gpus.iter().filter_map(usage).collect()
    }

    fn settings(&self, gpu: &Gpu) -> &GpuSettings {
        match gpu.vendor {
            super::Vendor::Nvidia => &self.nvidia,
            super::Vendor::Amd => &self.amd,
        }
    }

    /// Returns the library of NVIDIA's driver; looks for it each time until it is there.
    fn library(&self) -> Option<Arc<Nvml>> {
        let mut library = self.library.lock();
        if library.is_none() {
            match Nvml::builder().lib_path(self.sources.nvml.as_os_str()).init() {
                Ok(found) => *library = Some(Arc::new(found)),
                // The usual case: there is no such driver.
                Err(error) => tracing::debug!(%error, "no GPUs of NVIDIA"),
            }
        }
        library.clone()
    }
}
