//! Readings of a GPU's load.

use super::Vendor;

/// The current usage of a GPU.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GpuUsage {
    /// Its manufacturer.
    pub vendor: Vendor,
    /// Its model name.
    pub model: String,
    /// Its id.
    pub id: String,
    /// The figures that it reports, starting with the memory in use.
    pub readings: Vec<Reading>,
}

/// One figure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reading {
    /// The name of the measured quantity.
    pub name: &'static str,
    /// The figure.
    pub value: u64,
    /// The most that it can be, where that is known.
    pub of: Option<u64>,
    /// Its unit.
    pub unit: &'static str,
}

impl Reading {
    /// Memory in use, in MiB, from bytes.
    pub(super) fn memory(name: &'static str, used: u64, total: u64) -> Self {
        Self { name, value: used >> 20, of: Some(total >> 20), unit: "MiB" }
    }

    /// A share of the time, in percent.
    pub(super) fn percent(name: &'static str, value: u64) -> Self {
        Self { name, value, of: None, unit: "%" }
    }
}
