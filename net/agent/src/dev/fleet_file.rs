//! The file of `dev -sim-fleet`: a JSON list of machine types, each with a count.
//!
//! Limits: [`MAX_BYTES`] and [`MAX_SIM_NODES`] nodes. Unknown keys are refused.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use client::{SimGpus, SimMachine};
use model::{Name, TypedValue};
use serde::Deserialize;

use super::options::MAX_SIM_NODES;

/// Enough for the largest fleet with an entry for each node.
const MAX_BYTES: u64 = 16 << 20;
/// Each core and each card is a record of its node, so their numbers are bounded.
const MAX_CPU_MHZ: u32 = 10_000_000;
const MAX_GPUS: u32 = 256;

/// A fleet file that cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("cannot use the fleet file {}", path.display())]
pub struct FleetFileError {
    path: PathBuf,
    source: Problem,
}

#[derive(Debug, thiserror::Error)]
enum Problem {
    #[error(transparent)]
    Read(#[from] io::Error),
    #[error("it is larger than {} MiB", MAX_BYTES >> 20)]
    TooLarge,
    #[error(transparent)]
    Encoding(#[from] hcl1::NotText),
    #[error(r#"expected a JSON list such as [{{"Count": 4, "CPU": 64000, "MemoryMB": 262144}}]"#)]
    NotAList,
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    #[error("entry {entry}: {key} must be a whole number from {min} to {max}, not {value}")]
    OutOfRange { entry: usize, key: &'static str, value: f64, min: u32, max: u32 },
    #[error("it describes no nodes")]
    Empty,
    #[error("it describes more than {MAX_SIM_NODES} nodes")]
    TooManyNodes,
}

/// One type of machine. Numbers are read as floats, since exports often write `8.0`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields, expecting = "an object with Count, CPU and MemoryMB")]
struct Entry {
    count: f64,
    #[serde(rename = "CPU")]
    cpu: f64,
    #[serde(rename = "MemoryMB")]
    memory_mb: f64,
    #[serde(rename = "GPUs")]
    gpus: Option<f64>,
    #[serde(rename = "GPUModel")]
    gpu_model: Option<String>,
    #[serde(rename = "GPUMemoryMB")]
    gpu_memory_mb: Option<f64>,
    #[serde(rename = "DiskMB")]
    disk_mb: Option<f64>,
    #[serde(rename = "MBits")]
    mbits: Option<f64>,
    datacenter: Option<String>,
    node_class: Option<String>,
    meta: Option<BTreeMap<String, String>>,
}

/// Reads a fleet file and returns the machine of each node.
///
/// # Errors
/// The file cannot be read or is not valid; the cause names the line or the entry.
pub fn load_fleet(path: &Path) -> Result<Vec<Arc<SimMachine>>, FleetFileError> {
    read(path).and_then(parse).map_err(|source| FleetFileError { path: path.to_owned(), source })
}

fn read(path: &Path) -> Result<Vec<u8>, Problem> {
    let mut bytes = Vec::new();
    File::open(path)?.take(MAX_BYTES + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(Problem::TooLarge);
    }
    Ok(bytes)
}

fn parse(bytes: Vec<u8>) -> Result<Vec<Arc<SimMachine>>, Problem> {
    let text = hcl1::decode(bytes)?;
    if !text.trim_start().starts_with('[') {
        return Err(Problem::NotAList);
    }
    let entries: Vec<Entry> = serde_json::from_str(&text)?;

    let mut machines = Vec::new();
    for (position, entry) in (1..).zip(entries) {
        let (count, machine) = entry.validate(position)?;
        if count > MAX_SIM_NODES - machines.len() {
            return Err(Problem::TooManyNodes);
        }
        machines.extend(std::iter::repeat_n(Arc::new(machine), count));
    }

    if machines.is_empty() { Err(Problem::Empty) } else { Ok(machines) }
}

impl Entry {
    /// Checks the numbers and fills in defaults. Returns the count with the machine.
    fn validate(self, position: usize) -> Result<(usize, SimMachine), Problem> {
        let in_range = |key, value, min, max| {
            let number = whole_number(value).filter(|number| (min..=max).contains(number));
            number.ok_or(Problem::OutOfRange { entry: position, key, value, min, max })
        };
        let optional =
            |key, value: Option<f64>| value.map(|value| in_range(key, value, 0, u32::MAX)).transpose();
        let non_empty = |text: Option<String>| text.filter(|text| !text.is_empty());

        let gpu_memory = optional("GPUMemoryMB", self.gpu_memory_mb)?
            .map(|mb| (Name::from("memory"), TypedValue::Int(mb.into(), Name::from("MiB"))));
        let gpus = SimGpus {
            count: in_range("GPUs", self.gpus.unwrap_or_default(), 0, MAX_GPUS)?,
            model: non_empty(self.gpu_model).as_deref().unwrap_or("simulated").into(),
            attributes: gpu_memory.into_iter().collect(),
        };

        let machine = SimMachine {
            cpu_mhz: in_range("CPU", self.cpu, 1, MAX_CPU_MHZ)?,
            memory_mb: in_range("MemoryMB", self.memory_mb, 1, u32::MAX)?.into(),
            disk_mb: optional("DiskMB", self.disk_mb)?.map_or(SimMachine::DEFAULT_DISK_MB, u64::from),
            mbits: optional("MBits", self.mbits)?.unwrap_or(SimMachine::DEFAULT_MBITS),
            gpus: (gpus.count > 0).then_some(gpus),
            datacenter: non_empty(self.datacenter).unwrap_or_else(|| "dc1".to_owned()),
            class: self.node_class.unwrap_or_default(),
            meta: self.meta.unwrap_or_default(),
            has_storage_plugin: false,
        };
        Ok((in_range("Count", self.count, 0, u32::MAX)? as usize, machine))
    }
}

#[expect(clippy::cast_possible_truncation, reason = "the value is whole, and the cast saturates")]
fn whole_number(value: f64) -> Option<u32> {
    u32::try_from(value as i64).ok().filter(|_| value.fract() == 0.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_entry_gives_its_count_of_nodes_in_order() {
        let text = r#"[
            {"Count": 2, "CPU": 96000, "MemoryMB": 4096, "GPUs": 8.0, "GPUModel": "V100", "DiskMB": 500,
             "MBits": 100, "Datacenter": "east", "Meta": {"rack": "r1"}},
            {"Count": 0, "CPU": 1, "MemoryMB": 1},
            {"Count": 1, "CPU": 32000, "MemoryMB": 2048, "GPUs": 0, "GPUModel": null}
        ]"#;
        let saved_on_windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        let machines = parse(saved_on_windows.into()).unwrap();

        let [first, second, plain] = &machines[..] else { panic!("{machines:?}") };
        assert_eq!(first, second);
        assert_eq!((first.cpu_mhz, first.memory_mb, first.disk_mb, first.mbits), (96_000, 4_096, 500, 100));
        assert_eq!(first.gpus.as_ref().map(|gpus| (gpus.count, &*gpus.model)), Some((8, "V100")));
        assert_eq!((&*first.datacenter, &*first.meta["rack"]), ("east", "r1"));
        assert_eq!((&*plain.datacenter, &plain.gpus), ("dc1", &None));
    }

    #[test]
    fn a_mistake_is_named_with_its_place() {
        for (text, expected) in [
            ("{}", "expected a JSON list"),
            ("[]", "no nodes"),
            (r#"[{"Count": 1, "CPU": 1}]"#, "missing field `MemoryMB` at line 1"),
            (r#"[{"GPU": 1}]"#, "unknown field `GPU`"),
            (r#"[{"Count": -1, "CPU": 1, "MemoryMB": 1}]"#, "entry 1: Count must be"),
            (r#"[{"Count": 1, "CPU": 0, "MemoryMB": 1}]"#, "entry 1: CPU must be"),
            (r#"[{"Count": 1, "CPU": 1, "MemoryMB": 1, "GPUs": 0.5}]"#, "from 0 to 256, not 0.5"),
            (r#"[{"Count": 4e9, "CPU": 1, "MemoryMB": 1}]"#, "more than 20000 nodes"),
        ] {
            let message = parse(text.into()).unwrap_err().to_string();
            assert!(message.contains(expected), "{text}: {message}");
        }
    }
}
