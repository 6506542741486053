//! Measurements of devices, as part of those of a host or a task.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;

/// The devices of one model.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct DeviceGroupStatistics {
    /// Each device, by ID.
    pub instance_stats: BTreeMap<String, DeviceStatistics>,
    /// The model.
    pub name: String,
    /// The type, such as `gpu`.
    #[serde(rename = "Type")]
    pub kind: String,
    /// The vendor.
    pub vendor: String,
}

/// The measurements of one device.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(untagged)]
pub enum DeviceStatistics {
    /// A GPU that the agent measures itself.
    Gpu(Box<GpuStatistics>),
    /// The report of a device plugin, unchanged.
    Plugin(serde_json::Value),
}

/// The measurements of a GPU.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct GpuStatistics {
    /// All readings.
    pub stats: DeviceReadings,
    /// The most important reading.
    pub summary: Option<DeviceReading>,
    /// The time of the measurement, in RFC 3339.
    pub timestamp: String,
}

/// The readings of a device.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct DeviceReadings {
    /// Each reading, by name.
    pub attributes: BTreeMap<&'static str, DeviceReading>,
    /// Always null.
    pub nested: (),
}

/// One reading of a device.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct DeviceReading {
    /// The value, if it is true or false.
    pub bool_val: Option<bool>,
    /// The quantity that was measured.
    pub desc: &'static str,
    /// The maximum of a fractional value.
    pub float_denominator_val: Option<f64>,
    /// The value, if it is fractional.
    pub float_numerator_val: Option<f64>,
    /// The maximum of a whole value.
    pub int_denominator_val: Option<u64>,
    /// The value, if it is a whole number.
    pub int_numerator_val: Option<u64>,
    /// The value, if it is a text.
    pub string_val: Option<String>,
    /// The unit.
    pub unit: &'static str,
}
