//! NVIDIA's GPUs, as the library of their driver describes them.
//!
//! A GPU that is divided (MIG) is offered by its parts. Those have no device files here: only NVIDIA's runtime for
//! containers opens them to a program.

use std::collections::BTreeMap;

use nvml_wrapper::enum_wrappers::device::{
    Clock, EccCounter, MemoryError, MemoryLocation, TemperatureSensor,
};
use nvml_wrapper::error::NvmlError;
use nvml_wrapper::{Device, Nvml};
use primitives::{Name, TypedValue};

use super::card::numa_node;
#[cfg(not(target_os = "linux"))]
use super::nvml_fallback::LinuxMethods as _;
use super::{Gpu, GpuSettings, MAX_GPUS, Reading, Vendor};
use crate::sources::{Sources, read};

/// Files that every program needs beside that of its GPU, where they exist.
const SHARED_FILES: [&str; 3] = ["/dev/nvidiactl", "/dev/nvidia-uvm", "/dev/nvidia-uvm-tools"];
/// MB/s of one lane by generation of PCI Express, from the first on.
const LANE_MB: [i64; 6] = [250, 500, 985, 1_969, 3_938, 7_563];

/// Returns every GPU that the driver shows, and the parts of divided ones in their place.
pub(super) fn find(nvml: &Nvml, sources: &Sources, settings: &GpuSettings) -> Vec<Gpu> {
    let count = nvml.device_count().unwrap_or(0).min(u32::try_from(MAX_GPUS).unwrap_or(u32::MAX));
    let driver = nvml.sys_driver_version().unwrap_or_default();
    let mut found = Vec::new();
    for index in 0..count {
        let described = nvml.device_by_index(index).and_then(|device| whole(&device, &driver, sources));
        match described {
            Ok((gpu, _)) if !settings.offers(&gpu.id) => {}
            Ok((_, parts)) if !parts.is_empty() => found.extend(parts),
            Ok((gpu, _)) => found.push(gpu),
            // One that was known before is shown as unhealthy by whoever remembers it.
            Err(error) => tracing::warn!(index, %error, "a GPU does not answer"),
        }
    }
    found
}

/// Describes a GPU, and its parts if it is divided.
fn whole(device: &Device<'_>, driver: &str, sources: &Sources) -> Result<(Gpu, Vec<Gpu>), NvmlError> {
    let bus = device.pci_info().map(|pci| pci.bus_id).unwrap_or_default();
    let mut attributes = attributes(device, driver);
    attributes.extend(numa_node(memory_node(sources, &bus)));
    let files = device.minor_number().map(|minor| {
        let shared = SHARED_FILES.into_iter().filter(|file| std::path::Path::new(file).exists());
        [format!("/dev/nvidia{minor}")].into_iter().chain(shared.map(str::to_owned)).collect()
    });
    let mut gpu = Gpu {
        vendor: Vendor::Nvidia,
        model: device.name()?,
        id: device.uuid()?,
        pci_bus: bus,
        attributes,
        files: files.unwrap_or_default(),
        trouble: memory_trouble(device).unwrap_or_default(),
    };
    let divided = device.mig_mode().is_ok_and(|mode| mode.current == 1);
    let count = if divided { device.mig_device_count().unwrap_or(0) } else { 0 };
    let parts = (0..count).filter_map(|index| part(&device.mig_device_by_index(index).ok()?, &gpu).ok());
    let parts: Vec<Gpu> = parts.collect();
    if divided && parts.is_empty() {
        "it is in MIG mode without instances".clone_into(&mut gpu.trouble);
    }
    Ok((gpu, parts))
}

/// The driver counts these errors until the card is reset.
fn memory_trouble(device: &Device<'_>) -> Option<String> {
    let errors = device.total_ecc_errors(MemoryError::Uncorrected, EccCounter::Volatile).ok()?;
    (errors > 0).then(|| "its memory has uncorrectable ECC errors".to_owned())
}

/// Describes a part of a GPU: it has memory of its own, and shares the rest.
fn part(device: &Device<'_>, whole: &Gpu) -> Result<Gpu, NvmlError> {
    let mut attributes = whole.attributes.clone();
    attributes.insert(Name::from("memory"), mebibytes(device.memory_info()?.total));
    let (model, id) = (device.name()?, device.uuid()?);
    Ok(Gpu { model, id, attributes, files: Vec::new(), ..whole.clone() })
}

fn attributes(device: &Device<'_>, driver: &str) -> BTreeMap<Name, TypedValue> {
    let state = |on: Result<bool, NvmlError>| {
        on.ok().map(|on| TypedValue::Text(Name::from(if on { "Enabled" } else { "Disabled" })))
    };
    let number = |number: Result<u32, NvmlError>, unit: &str| {
        number.ok().map(|number| TypedValue::Int(i64::from(number), Name::from(unit)))
    };
    let bandwidth = || {
        let generation = usize::try_from(device.max_pcie_link_gen().ok()?).ok()?;
        let lane = LANE_MB.get(generation.checked_sub(1)?)?;
        let lanes = i64::from(device.max_pcie_link_width().ok()?);
        Some(TypedValue::Int(lane * lanes, Name::from("MB/s")))
    };
    let watts = device.power_management_limit().map(|milliwatts| milliwatts / 1_000);
    let known = [
        ("memory", device.memory_info().ok().map(|memory| mebibytes(memory.total))),
        ("bar1", device.bar1_memory_info().ok().map(|bar1| mebibytes(bar1.total))),
        ("power", number(watts, "W")),
        ("driver_version", (!driver.is_empty()).then(|| TypedValue::Text(Name::from(driver)))),
        ("cores_clock", number(device.max_clock_info(Clock::Graphics), "MHz")),
        ("memory_clock", number(device.max_clock_info(Clock::Memory), "MHz")),
        ("cuda_cores", number(device.num_cores(), "")),
        ("pci_bandwidth", bandwidth()),
        ("display_state", state(device.is_display_connected())),
        ("persistence_mode", state(device.is_in_persistent_mode())),
    ];
    known.into_iter().filter_map(|(name, value)| Some((Name::from(name), value?))).collect()
}

fn mebibytes(bytes: u64) -> TypedValue {
    TypedValue::Int(i64::try_from(bytes >> 20).unwrap_or(i64::MAX), Name::from("MiB"))
}

/// Asks the kernel, which writes `0000:3b:00.0` for the driver's `00000000:3B:00.0`.
fn memory_node(sources: &Sources, bus: &str) -> Option<i64> {
    let address = bus.get(bus.len().checked_sub("0000:00:00.0".len())?..)?.to_lowercase();
    read(&sources.sys, format!("bus/pci/devices/{address}/numa_node"))?.parse().ok()
}

/// Returns how busy a GPU is; `None` when it is gone.
pub(super) fn readings(nvml: &Nvml, id: &str) -> Option<Vec<Reading>> {
    let device = nvml.device_by_uuid(id).ok()?;
    let figure = |name, value: Result<u32, NvmlError>, unit| {
        value.ok().map(|value| Reading { name, value: u64::from(value), of: None, unit })
    };
    let errors = |name, place| {
        let count = device.memory_error_counter(MemoryError::Corrected, EccCounter::Volatile, place);
        count.ok().map(|value| Reading { name, value, of: None, unit: "#" })
    };
    let busy = device.utilization_rates().ok();
    let power = device.power_usage().ok().map(|milliwatts| Reading {
        name: "Power usage",
        value: u64::from(milliwatts / 1_000),
        of: device.power_management_limit().ok().map(|most| u64::from(most / 1_000)),
        unit: "W",
    });
    let memory = device.memory_info().ok();
    let bar1 = device.bar1_memory_info().ok();
    let share = |name, info: Result<nvml_wrapper::structs::device::UtilizationInfo, NvmlError>| {
        info.ok().map(|info| Reading::percent(name, u64::from(info.utilization)))
    };
    let all = [
        memory.map(|memory| Reading::memory("Memory state", memory.used, memory.total)),
        bar1.map(|bar1| Reading::memory("BAR1 buffer state", bar1.used, bar1.total)),
        busy.as_ref().map(|busy| Reading::percent("GPU utilization", u64::from(busy.gpu))),
        busy.as_ref().map(|busy| Reading::percent("Memory utilization", u64::from(busy.memory))),
        share("Encoder utilization", device.encoder_utilization()),
        share("Decoder utilization", device.decoder_utilization()),
        figure("Temperature", device.temperature(TemperatureSensor::Gpu), "C"),
        power,
        errors("ECC L1 errors", MemoryLocation::L1Cache),
        errors("ECC L2 errors", MemoryLocation::L2Cache),
        errors("ECC memory errors", MemoryLocation::Device),
    ];
    Some(all.into_iter().flatten().collect())
}
