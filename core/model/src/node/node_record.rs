//! The node record.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::NodeResources;
use crate::word::words;
use crate::{CsiNodePlugin, HostVolume, Name, Nanos, NodeId, Reserved, SecretId, Timestamp};

/// The attribute of clients that take part in rolling restarts.
pub const ROLLING_RESTART_ATTRIBUTE: &str = "nomad.rolling_restart";
/// The attribute of clients that keep the resource usage of the last day.
pub const USAGE_HISTORY_ATTRIBUTE: &str = "nomad.usage_history";

/// The attribute of nodes whose client can run tasks on a share of a device.
///
/// Unlike a new field, an attribute survives a registration through an older server.
pub const DEVICE_SHARES_ATTRIBUTE: &str = "nomad.device_shares";
/// The attribute of a client that tells the members of a gang about each other.
pub const GANGS_ATTRIBUTE: &str = "nomad.gangs";
/// The attribute of nodes whose client can isolate the bridge networks of a namespace.
pub const ISOLATION_ATTRIBUTE: &str = "nomad.network_isolation";
/// The attribute of nodes that run on the same host as all others that have it: the clients of a dev cluster.
const SHARED_HOST_ATTRIBUTE: &str = "nomad.shared_host";

words! {
    /// The status of a node, as the servers see it.
    NodeStatus {
        /// Registered, not ready yet.
        Init = "initializing",
        /// Runs allocations.
        Ready = "ready",
        /// Given up: its allocations are lost.
        Down = "down",
        /// Silent, and may come back.
        Disconnected = "disconnected",
    }
}

/// A host that runs allocations.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Node {
    /// Its id; stays the same while its data directory exists.
    pub id: NodeId,
    /// Proves that it is itself. Never shown.
    pub secret: SecretId,
    /// Name of the agent.
    pub name: Name,
    /// Datacenter.
    pub datacenter: Name,
    /// Class that operators give.
    pub class: Name,
    /// Pool.
    pub pool: Name,
    /// Address of its HTTP API.
    pub http_addr: Name,
    /// Whether that API speaks TLS.
    pub tls_enabled: bool,
    /// The fingerprinted attributes, such as `kernel.name`.
    pub attributes: BTreeMap<Name, Name>,
    /// The metadata set by operators, such as `rack`.
    pub meta: BTreeMap<Name, Name>,
    /// Drivers by name.
    pub drivers: BTreeMap<Name, DriverInfo>,
    /// Volumes of the host by name.
    pub host_volumes: BTreeMap<Name, HostVolume>,
    /// Its dynamic volumes are forgotten with it.
    #[serde(default)]
    pub gc_volumes: bool,
    /// Its storage plugins by id.
    #[serde(default)]
    pub csi_plugins: BTreeMap<Name, CsiNodePlugin>,
    /// Its controllers of storage plugins by id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub csi_controllers: BTreeMap<Name, CsiNodePlugin>,
    /// Its total resources.
    pub resources: NodeResources,
    /// The resources reserved for the host itself.
    pub reserved: Reserved,
    /// Its status, as the servers see it.
    pub status: NodeStatus,
    /// Whether it may still come back in time: what runs on it stays as it is. Only for one that is disconnected.
    #[serde(default)]
    pub awaited: bool,
    /// More about the status.
    pub status_description: Name,
    /// The time at which the status last changed.
    pub status_updated_at: Timestamp,
    /// Whether new allocations may be placed.
    pub eligible: bool,
    /// Set while it drains.
    pub drain: Option<DrainStrategy>,
    /// Its agent had it drained before it left: it takes allocations again once the agent is back.
    #[serde(default)]
    pub left_empty: bool,
    /// The record of its last drain, which may still be in progress.
    pub last_drain: Option<Box<LastDrain>>,
    /// The lasting failures that its client reports.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<crate::AgentCondition>,
    /// The last ten events, oldest first.
    pub events: Vec<NodeEvent>,
    /// Nodes of one class are alike for constraints on non-unique attributes. Zero until stored.
    pub computed_class: u64,
    /// Index that created it.
    pub create_index: u64,
    /// Index that last changed it.
    pub modify_index: u64,
}

impl Node {
    /// The attribute that says whether the client reaches its server by `udp` or `tcp`.
    pub const TRANSPORT: &str = "unique.network.transport";

    /// Events kept per node.
    pub const MAX_EVENTS: usize = 10;

    /// A node with nothing but a name, which registration fills in.
    #[must_use]
    pub fn new(id: NodeId, secret: SecretId, name: impl Into<Name>) -> Self {
        let empty = || Name::from("");
        Self {
            id,
            secret,
            name: name.into(),
            datacenter: Name::from("dc1"),
            class: empty(),
            pool: Name::from("default"),
            http_addr: empty(),
            tls_enabled: false,
            attributes: BTreeMap::new(),
            meta: BTreeMap::new(),
            drivers: BTreeMap::new(),
            host_volumes: BTreeMap::new(),
            gc_volumes: false,
            csi_plugins: BTreeMap::new(),
            csi_controllers: BTreeMap::new(),
            resources: NodeResources::default(),
            reserved: Reserved::default(),
            status: NodeStatus::Init,
            awaited: false,
            status_description: empty(),
            status_updated_at: Timestamp::NEVER,
            eligible: true,
            drain: None,
            left_empty: false,
            last_drain: None,
            conditions: Vec::new(),
            events: Vec::new(),
            computed_class: 0,
            create_index: 0,
            modify_index: 0,
        }
    }

    /// Whether new allocations may be placed on it now.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.status == NodeStatus::Ready && self.drain.is_none() && self.eligible
    }

    /// Whether its client can run tasks on a share of a device.
    #[must_use]
    pub fn supports_shares(&self) -> bool {
        self.attributes.contains_key(DEVICE_SHARES_ATTRIBUTE)
    }

    /// Records what its client can run that older clients cannot.
    pub fn announce_features(&mut self) {
        for attribute in
            [DEVICE_SHARES_ATTRIBUTE, GANGS_ATTRIBUTE, ISOLATION_ATTRIBUTE, ROLLING_RESTART_ATTRIBUTE]
        {
            self.attributes.insert(attribute.into(), "true".into());
        }
    }

    /// Takes over the fields that only servers set from the record that they have of this node.
    pub fn keep_server_fields(&mut self, known: &Self) {
        self.status = known.status;
        self.status_description = Name::clone(&known.status_description);
        self.status_updated_at = known.status_updated_at;
        self.awaited = known.awaited;
        self.eligible = known.eligible;
        self.drain.clone_from(&known.drain);
        self.left_empty = known.left_empty;
        self.last_drain.clone_from(&known.last_drain);
        self.events.clone_from(&known.events);
        self.computed_class = known.computed_class;
        self.create_index = known.create_index;
        self.modify_index = known.modify_index;
    }

    /// Has its attributes and metadata use the memory of another node's, as far as they are the same. Most are.
    pub fn share_texts_with(&mut self, other: &Self) {
        share_texts(&mut self.attributes, &other.attributes);
        share_texts(&mut self.meta, &other.meta);
    }

    /// Whether it shares its host, and so its ports, with other nodes.
    #[must_use]
    pub fn is_on_shared_host(&self) -> bool {
        self.attributes.contains_key(SHARED_HOST_ATTRIBUTE)
    }

    /// Records that it shares its host with other nodes.
    pub fn announce_shared_host(&mut self) {
        self.attributes.insert(SHARED_HOST_ATTRIBUTE.into(), "true".into());
    }

    /// Adds an event and forgets the oldest beyond [`Self::MAX_EVENTS`].
    pub fn push_event(&mut self, event: NodeEvent) {
        if self.events.len() >= Self::MAX_EVENTS {
            self.events.remove(0);
        }
        self.events.push(event);
    }
}

fn share_texts(own: &mut BTreeMap<Name, Name>, other: &BTreeMap<Name, Name>) {
    for (key, value) in std::mem::take(own) {
        let (key, value) = match other.get_key_value(&key) {
            Some((key, same)) if *same == value => (Name::clone(key), Name::clone(same)),
            Some((key, _)) => (Name::clone(key), value),
            None => (key, value),
        };
        own.insert(key, value);
    }
}

/// A driver of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DriverInfo {
    /// Whether the driver can work here at all.
    pub detected: bool,
    /// Whether it works now.
    pub healthy: bool,
    /// The reason for its health status.
    pub description: Name,
    /// The time at which its health last changed.
    pub updated_at: Timestamp,
    /// The attributes that the driver reports.
    pub attributes: BTreeMap<Name, Name>,
    /// Whether a command in one of its tasks sees the whole host. Ask [`DriverInfo::is_unconfined`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unconfined: bool,
}

impl DriverInfo {
    /// Whether a command in a task of a driver sees the whole host, given what its node reports of that driver.
    ///
    /// Older clients do not report it and older servers drop it, so their one such driver counts by its name.
    #[must_use]
    pub fn is_unconfined(driver: &str, reported: Option<&DriverInfo>) -> bool {
        driver == "raw_exec" || reported.is_some_and(|info| info.unconfined)
    }
}

words! {
    /// The status of a drain.
    DrainStatus {
        /// It goes on.
        Draining = "draining",
        /// Everything that had to go has gone.
        Complete = "complete",
        /// Somebody ended it before.
        Canceled = "canceled",
    }
}

/// The last drain of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastDrain {
    /// The start time.
    pub started_at: Timestamp,
    /// The time of the last change.
    pub updated_at: Timestamp,
    /// Its status.
    pub status: DrainStatus,
    /// The latest note on it.
    pub note: DrainNote,
}

/// The requester of a drain, and the reason.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainNote {
    /// The accessor of the caller's token.
    pub accessor: Name,
    /// Whatever the caller wants to be kept.
    pub meta: BTreeMap<Name, Name>,
}

/// The settings of a node's drain.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainStrategy {
    /// Time allowed; negative means at once, 0 without limit.
    pub deadline: Nanos,
    /// Leaves system jobs alone.
    pub ignore_system_jobs: bool,
    /// The time at which the remaining allocations are stopped; never without a deadline.
    pub force_deadline: Timestamp,
    /// The start time.
    pub started_at: Timestamp,
    /// The node asked for it because its agent leaves: it is void once the agent is back.
    #[serde(default)]
    pub by_itself: bool,
}

/// Something that happened to a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeEvent {
    /// The time of the event.
    pub time: Timestamp,
    /// Part of the system that reports it, such as `Cluster` or `Driver`.
    pub subsystem: Name,
    /// A description of the event.
    pub message: Name,
    /// Details by key.
    pub details: BTreeMap<Name, Name>,
    /// Index at which it was stored.
    pub create_index: u64,
}

#[cfg(test)]
mod tests {
    use super::{BTreeMap, DriverInfo, Name, Timestamp, share_texts};

    #[test]
    fn equal_keys_and_values_are_shared_and_none_changes() {
        let map =
            |pairs: [(&str, &str); 3]| BTreeMap::from(pairs.map(|(key, value)| (key.into(), value.into())));
        let other: BTreeMap<Name, Name> = map([("a", "1"), ("b", "2"), ("c", "3")]);
        let pairs = [("a", "1"), ("b", "9"), ("d", "3")];
        let mut own = map(pairs);
        share_texts(&mut own, &other);
        assert_eq!(own, map(pairs));
        let holders = own.iter().map(|(key, value)| (Name::strong_count(key), Name::strong_count(value)));
        assert_eq!(holders.collect::<Vec<_>>(), [(2, 2), (2, 1), (1, 1)]);
    }

    #[test]
    fn a_driver_is_unconfined_by_its_report_and_raw_exec_also_without_one() {
        let report = |unconfined| DriverInfo {
            detected: true,
            healthy: true,
            description: Name::from(""),
            updated_at: Timestamp::NEVER,
            attributes: BTreeMap::new(),
            unconfined,
        };
        let (silent, unconfined) = (report(false), report(true));
        let verdicts = |driver: &str| {
            [None, Some(&silent), Some(&unconfined)]
                .map(|reported| DriverInfo::is_unconfined(driver, reported))
        };
        assert_eq!(verdicts("raw_exec"), [true; 3]);
        assert_eq!(verdicts("other"), [false, false, true]);
    }
}
