//! Messages of device plugins.

use std::collections::BTreeMap;

use prost::Message;

use super::base::{Attribute, Time};
use super::task::{Device, Mount};

pub(crate) const SERVICE: &str = "hashicorp.nomad.plugins.device.DevicePlugin";

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Fingerprint {
    #[prost(message, repeated, tag = "1")]
    pub(crate) groups: Vec<Group>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Group {
    #[prost(string, tag = "1")]
    pub(crate) vendor: String,
    #[prost(string, tag = "2")]
    pub(crate) kind: String,
    #[prost(string, tag = "3")]
    pub(crate) name: String,
    #[prost(message, repeated, tag = "4")]
    pub(crate) instances: Vec<Instance>,
    #[prost(btree_map = "string, message", tag = "5")]
    pub(crate) attributes: BTreeMap<String, Attribute>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Instance {
    #[prost(string, tag = "1")]
    pub(crate) id: String,
    #[prost(bool, tag = "2")]
    pub(crate) healthy: bool,
    #[prost(string, tag = "3")]
    pub(crate) description: String,
    #[prost(message, optional, tag = "4")]
    pub(crate) pci_bus: Option<String>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ReserveRequest {
    #[prost(string, repeated, tag = "1")]
    pub(crate) ids: Vec<String>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ReserveResponse {
    #[prost(message, optional, tag = "1")]
    pub(crate) reservation: Option<Reservation>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Reservation {
    #[prost(btree_map = "string, string", tag = "1")]
    pub(crate) env: BTreeMap<String, String>,
    #[prost(message, repeated, tag = "2")]
    pub(crate) mounts: Vec<Mount>,
    #[prost(message, repeated, tag = "3")]
    pub(crate) devices: Vec<Device>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StatsRequest {
    #[prost(message, optional, tag = "1")]
    pub(crate) interval: Option<Time>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StatsResponse {
    #[prost(message, repeated, tag = "1")]
    pub(crate) groups: Vec<GroupStats>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct GroupStats {
    #[prost(string, tag = "1")]
    pub(crate) vendor: String,
    #[prost(string, tag = "2")]
    pub(crate) kind: String,
    #[prost(string, tag = "3")]
    pub(crate) name: String,
    #[prost(btree_map = "string, message", tag = "4")]
    pub(crate) instances: BTreeMap<String, InstanceStats>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct InstanceStats {
    #[prost(message, optional, tag = "1")]
    pub(crate) summary: Option<StatValue>,
    #[prost(message, optional, tag = "2")]
    pub(crate) stats: Option<StatObject>,
    #[prost(message, optional, tag = "3")]
    pub(crate) time: Option<Time>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StatObject {
    #[prost(btree_map = "string, message", tag = "1")]
    pub(crate) nested: BTreeMap<String, StatObject>,
    #[prost(btree_map = "string, message", tag = "2")]
    pub(crate) attributes: BTreeMap<String, StatValue>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StatValue {
    #[prost(message, optional, tag = "1")]
    pub(crate) float_numerator: Option<f64>,
    #[prost(message, optional, tag = "2")]
    pub(crate) float_denominator: Option<f64>,
    #[prost(message, optional, tag = "3")]
    pub(crate) int_numerator: Option<i64>,
    #[prost(message, optional, tag = "4")]
    pub(crate) int_denominator: Option<i64>,
    #[prost(message, optional, tag = "5")]
    pub(crate) text: Option<String>,
    #[prost(message, optional, tag = "6")]
    pub(crate) flag: Option<bool>,
    #[prost(string, tag = "7")]
    pub(crate) unit: String,
    #[prost(string, tag = "8")]
    pub(crate) description: String,
}
