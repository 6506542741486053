//! The drivers, host volumes, host networks, events and drains of a node.

use std::collections::BTreeMap;

use model::{
    DrainStrategy, DriverInfo, HostNetwork, HostVolume, LastDrain, Name, Node, NodeEvent, Timestamp,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Text, Time, non_empty};

#[derive(Serialize, JsonSchema)]
#[serde(transparent)]
pub(super) struct NodeDrivers<'a>(BTreeMap<&'a str, NodeDriver<'a>>);

#[derive(Serialize, JsonSchema)]
#[serde(transparent)]
pub(super) struct NodeHostVolumes<'a>(Option<BTreeMap<&'a str, NodeHostVolume<'a>>>);

#[derive(Serialize, JsonSchema)]
#[serde(transparent)]
pub(super) struct NodeHostNetworks<'a>(Option<BTreeMap<&'a str, NodeHostNetwork<'a>>>);

#[derive(Serialize, JsonSchema)]
#[serde(transparent)]
pub(super) struct NodeEvents<'a>(Vec<NodeEventEntry<'a>>);

/// A drain that is under way.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ActiveDrain {
    deadline: i64,
    force_deadline: Time,
    ignore_system_jobs: bool,
    started_at: Time,
}

/// The last drain of a node. Its times are in whole seconds.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct DrainRecord<'a> {
    #[serde(rename = "AccessorID")]
    accessor_id: &'a str,
    meta: &'a BTreeMap<Name, Name>,
    started_at: Time,
    status: &'a str,
    updated_at: Time,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeDriver<'a> {
    attributes: &'a BTreeMap<Name, Name>,
    detected: bool,
    health_description: &'a str,
    healthy: bool,
    update_time: Time,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeHostVolume<'a> {
    #[serde(rename = "ID")]
    id: &'a str,
    name: &'a str,
    path: &'a str,
    read_only: bool,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeHostNetwork<'a> {
    #[serde(rename = "CIDR")]
    cidr: &'a str,
    interface: &'a str,
    name: &'a str,
    reserved_ports: &'a str,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeEventEntry<'a> {
    create_index: u64,
    details: Option<&'a BTreeMap<Name, Name>>,
    message: &'a str,
    subsystem: &'a str,
    timestamp: Text<Timestamp>,
}

impl<'a> From<&'a Node> for NodeDrivers<'a> {
    fn from(node: &'a Node) -> Self {
        let view = |driver: &'a DriverInfo| NodeDriver {
            attributes: &driver.attributes,
            detected: driver.detected,
            health_description: &driver.description,
            healthy: driver.healthy,
            update_time: Time(driver.updated_at),
        };
        Self(node.drivers.iter().map(|(name, driver)| (&**name, view(driver))).collect())
    }
}

impl<'a> From<&'a Node> for NodeHostVolumes<'a> {
    fn from(node: &'a Node) -> Self {
        let view = |name: &'a str, volume: &'a HostVolume| NodeHostVolume {
            id: &volume.id,
            name,
            path: &volume.path,
            read_only: volume.read_only,
        };
        Self(non_empty(node.host_volumes.iter().map(|(name, volume)| (&**name, view(name, volume)))))
    }
}

impl<'a> From<&'a Node> for NodeHostNetworks<'a> {
    fn from(node: &'a Node) -> Self {
        let view = |network: &'a HostNetwork| NodeHostNetwork {
            cidr: &network.cidr,
            interface: &network.interface,
            name: &network.name,
            reserved_ports: &network.reserved_ports,
        };
        Self(non_empty(node.resources.host_networks.iter().map(|network| (&*network.name, view(network)))))
    }
}

impl<'a> From<&'a Node> for NodeEvents<'a> {
    fn from(node: &'a Node) -> Self {
        let view = |event: &'a NodeEvent| NodeEventEntry {
            create_index: event.create_index,
            details: (!event.details.is_empty()).then_some(&event.details),
            message: &event.message,
            subsystem: &event.subsystem,
            timestamp: Text(event.time),
        };
        Self(node.events.iter().map(view).collect())
    }
}

impl From<&DrainStrategy> for ActiveDrain {
    fn from(drain: &DrainStrategy) -> Self {
        Self {
            deadline: drain.deadline.0,
            force_deadline: Time(drain.force_deadline),
            ignore_system_jobs: drain.ignore_system_jobs,
            started_at: Time(drain.started_at),
        }
    }
}

impl<'a> From<&'a LastDrain> for DrainRecord<'a> {
    fn from(drain: &'a LastDrain) -> Self {
        let seconds = |at: Timestamp| Time(Timestamp(at.0 - at.0.rem_euclid(1_000_000_000)));
        Self {
            accessor_id: &drain.note.accessor,
            meta: &drain.note.meta,
            started_at: seconds(drain.started_at),
            status: drain.status.as_str(),
            updated_at: seconds(drain.updated_at),
        }
    }
}
