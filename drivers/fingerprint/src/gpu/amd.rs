//! AMD's GPUs, as the kernel's `amdgpu` describes them in `/sys`.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use primitives::{Name, TypedValue};

use super::card::numa_node;
use super::{Gpu, MAX_GPUS, Reading, Vendor};
use crate::sources::{Sources, read, read_number};

/// AMD's number among the makers of PCI devices.
const MAKER: &str = "0x1002";

/// Returns every GPU that has memory of its own, in the order of their places.
pub(super) fn find(sources: &Sources) -> Vec<Gpu> {
    let Ok(entries) = fs::read_dir(sources.sys.join("class/drm")) else { return Vec::new() };
    // `card0`, but not its connectors such as `card0-HDMI-A-1`.
    let is_card = |name: &str| {
        name.strip_prefix("card").is_some_and(|number| number.bytes().all(|byte| byte.is_ascii_digit()))
    };
    let cards = entries.flatten().filter(|entry| is_card(&entry.file_name().to_string_lossy()));
    let mut found: Vec<Gpu> =
        cards.take(MAX_GPUS).filter_map(|entry| describe(&entry.path().join("device"))).collect();
    found.sort_by(|a, b| a.pci_bus.cmp(&b.pci_bus));
    found
}

fn describe(device: &Path) -> Option<Gpu> {
    let maker = read(device, "vendor")?;
    let memory = read_number(device, "mem_info_vram_total").filter(|bytes| *bytes > 0)?;
    if maker != MAKER {
        return None;
    }
    let pci_bus = read(device, "uevent")?
        .lines()
        .find_map(|line| line.strip_prefix("PCI_SLOT_NAME="))
        .map(str::to_owned)?;
    let filled = |file: &str| read(device, file).filter(|text| !text.is_empty());
    let number = |number: u64, unit: &str| {
        TypedValue::Int(i64::try_from(number).unwrap_or(i64::MAX), Name::from(unit))
    };
    let known = [
        ("memory", Some(number(memory >> 20, "MiB"))),
        ("power", sensor(device, "power1_cap").map(|microwatts| number(microwatts / 1_000_000, "W"))),
        ("cores_clock", highest(device, "pp_dpm_sclk").map(|mhz| number(mhz, "MHz"))),
        ("memory_clock", highest(device, "pp_dpm_mclk").map(|mhz| number(mhz, "MHz"))),
    ];
    let mut attributes: BTreeMap<Name, TypedValue> =
        known.into_iter().filter_map(|(name, value)| Some((Name::from(name), value?))).collect();
    attributes.extend(numa_node(read(device, "numa_node").and_then(|node| node.parse().ok())));
    Some(Gpu {
        vendor: Vendor::Amd,
        model: filled("product_name").or_else(|| filled("device")).unwrap_or_else(|| "GPU".to_owned()),
        // As AMD's own tools write it.
        id: filled("unique_id").map_or_else(|| pci_bus.clone(), |id| format!("GPU-{id}")),
        pci_bus,
        attributes,
        files: files(device),
        trouble: String::new(),
    })
}

/// Returns the files of the GPU, and the one through which all of them compute.
fn files(device: &Path) -> Vec<String> {
    let entries = fs::read_dir(device.join("drm")).into_iter().flatten().flatten();
    let names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
    let mut files: Vec<String> = names
        .filter(|name| name.starts_with("card") || name.starts_with("renderD"))
        .map(|name| format!("/dev/dri/{name}"))
        .collect();
    files.sort();
    files.insert(0, "/dev/kfd".to_owned());
    files
}

/// Reads a file of the GPU's sensors.
fn sensor(device: &Path, file: &str) -> Option<u64> {
    let sensors = fs::read_dir(device.join("hwmon")).ok()?.flatten();
    sensors.take(8).find_map(|entry| read_number(&entry.path(), file))
}

/// Reads the last speed of a list such as `2: 1700Mhz *`.
fn highest(device: &Path, file: &str) -> Option<u64> {
    let list = read(device, file)?;
    let speed = list.lines().last()?.split_whitespace().nth(1)?;
    speed.trim_end_matches(|c: char| c.is_ascii_alphabetic()).parse().ok()
}

/// Returns how busy a GPU is; `None` when it is gone.
pub(super) fn readings(sources: &Sources, pci_bus: &str) -> Option<Vec<Reading>> {
    let device: PathBuf = sources.sys.join("bus/pci/devices").join(pci_bus);
    let used = read_number(&device, "mem_info_vram_used")?;
    let total = read_number(&device, "mem_info_vram_total")?;
    let percent = |name, file| Some(Reading::percent(name, read_number(&device, file)?));
    let power = sensor(&device, "power1_average").or_else(|| sensor(&device, "power1_input"));
    let most = sensor(&device, "power1_cap").map(|microwatts| microwatts / 1_000_000);
    let all = [
        Some(Reading::memory("Memory state", used, total)),
        percent("GPU utilization", "gpu_busy_percent"),
        percent("Memory utilization", "mem_busy_percent"),
        sensor(&device, "temp1_input").map(|thousandths| Reading {
            name: "Temperature",
            value: thousandths / 1_000,
            of: None,
            unit: "C",
        }),
        power.map(|microwatts| Reading {
            name: "Power usage",
            value: microwatts / 1_000_000,
            of: most,
            unit: "W",
        }),
    ];
    Some(all.into_iter().flatten().collect())
}
