//! The network interfaces and devices among a node's resources.

use std::collections::BTreeMap;

use model::{DeviceInstance, NodeDevice, NodeNetwork, TypedValue};
use schemars::JsonSchema;
use serde::Serialize;

use super::is_default;

/// A network interface in the form that older clients read.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct NodeLegacyNetwork<'a> {
    #[serde(rename = "CIDR", skip_serializing_if = "is_default")]
    cidr: &'a str,
    #[serde(skip_serializing_if = "is_default")]
    device: &'a str,
    #[serde(rename = "IP", skip_serializing_if = "is_default")]
    ip: &'a str,
    #[serde(rename = "MBits", skip_serializing_if = "is_default")]
    mbits: u32,
    #[serde(skip_serializing_if = "is_default")]
    mode: &'a str,
}

/// A network interface.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct NodeInterface<'a> {
    addresses: Option<Vec<NodeInterfaceAddress<'a>>>,
    device: &'a str,
    mac_address: &'a str,
    mode: &'a str,
    speed: u32,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeInterfaceAddress<'a> {
    address: &'a str,
    alias: &'a str,
    family: &'a str,
    gateway: &'a str,
    reserved_ports: &'a str,
}

/// A node's devices of one model.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct InstalledDevices<'a> {
    attributes: BTreeMap<&'a str, DeviceAttribute<'a>>,
    instances: Vec<InstalledDevice<'a>>,
    name: &'a str,
    #[serde(rename = "Type")]
    kind: &'a str,
    vendor: &'a str,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct InstalledDevice<'a> {
    health_description: &'a str,
    healthy: bool,
    #[serde(rename = "ID")]
    id: &'a str,
    locality: DeviceLocality<'a>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct DeviceLocality<'a> {
    #[serde(rename = "PciBusID")]
    pci_bus_id: &'a str,
}

/// A value of one of four types; the other three are null.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct DeviceAttribute<'a> {
    float: Option<f64>,
    int: Option<i64>,
    string: Option<&'a str>,
    bool: Option<bool>,
    unit: &'a str,
}

impl<'a> From<&'a NodeNetwork> for NodeLegacyNetwork<'a> {
    fn from(network: &'a NodeNetwork) -> Self {
        Self {
            cidr: &network.cidr,
            device: &network.device,
            ip: &network.ip,
            mbits: network.mbits,
            mode: &network.mode,
        }
    }
}

impl<'a> From<&'a NodeNetwork> for NodeInterface<'a> {
    fn from(network: &'a NodeNetwork) -> Self {
        let address = NodeInterfaceAddress {
            address: &network.ip,
            alias: &network.alias,
            family: if network.ip.contains(':') { "ipv6" } else { "ipv4" },
            gateway: "",
            reserved_ports: "",
        };
        Self {
            addresses: (!network.ip.is_empty()).then(|| vec![address]),
            device: &network.device,
            mac_address: "",
            mode: &network.mode,
            speed: network.mbits,
        }
    }
}

impl<'a> From<&'a NodeDevice> for InstalledDevices<'a> {
    fn from(device: &'a NodeDevice) -> Self {
        Self {
            attributes: device.attributes.iter().map(|(key, value)| (&**key, value.into())).collect(),
            instances: device.instances.iter().map(Into::into).collect(),
            name: &device.name,
            kind: &device.device_type,
            vendor: &device.vendor,
        }
    }
}

impl<'a> From<&'a DeviceInstance> for InstalledDevice<'a> {
    fn from(instance: &'a DeviceInstance) -> Self {
        Self {
            health_description: &instance.health_description,
            healthy: instance.healthy,
            id: &instance.id,
            locality: DeviceLocality { pci_bus_id: &instance.pci_bus },
        }
    }
}

impl<'a> From<&'a TypedValue> for DeviceAttribute<'a> {
    fn from(value: &'a TypedValue) -> Self {
        match value {
            TypedValue::Bool(flag) => Self { bool: Some(*flag), ..Self::default() },
            TypedValue::Text(text) => Self { string: Some(text), ..Self::default() },
            TypedValue::Int(number, unit) => Self { int: Some(*number), unit, ..Self::default() },
            TypedValue::Float(number, unit) => Self { float: Some(*number), unit, ..Self::default() },
        }
    }
}
