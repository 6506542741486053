//! Nodes that are one change away from taking an allocation, gathered by that change.

use std::collections::BTreeMap;

use model::{Lack, Name, NodeId};

use super::change::Resource;
use super::group::NodeExplained;
use crate::fits::Misfit;
use crate::reason::Reason;

/// Nodes that lack one thing, by what it is. The nearest node is the one that is short of least.
#[derive(Debug, Default)]
pub(super) struct Closed {
    /// Too little of something: how much, out of what was asked, on which node.
    pub(super) short: BTreeMap<Resource, Short>,
    /// As `short`, among nodes on which so much is taken. Devices are left to `devices::stop_holders`.
    pub(super) taken: BTreeMap<Resource, Short>,
    /// Filters and how many nodes they exclude, in the order of their texts.
    pub(super) filters: BTreeMap<String, (Reason, u32)>,
    /// The missing things that could be added to nodes, each with one such node.
    pub(super) missing: BTreeMap<Missing, NodeId>,
    /// Nodes that are short of nothing but devices.
    pub(super) without_devices: u32,
    /// Ports, with the nodes on which they are taken.
    pub(super) ports: BTreeMap<u16, Vec<NodeId>>,
}

/// Something that a node could be given.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Missing {
    Driver(Name),
    Volume(Name),
}

/// A node's shortfall of a resource.
#[derive(Debug, Clone, Copy)]
pub(super) struct Short {
    pub(super) by: u64,
    pub(super) asked: u64,
    pub(super) node: NodeId,
}

impl Closed {
    /// Goes through nodes that are closed for one reason alone.
    pub(super) fn of(nodes: &[NodeExplained]) -> Self {
        let mut closed = Self::default();
        for node in nodes {
            if let [(reason, lack)] = node.lacks.as_slice() {
                closed.note(node, reason, lack);
            }
        }
        closed
    }

    fn note(&mut self, node: &NodeExplained, reason: &Reason, lack: &Lack) {
        if reason.is_about_devices() {
            self.without_devices += 1;
        }
        if let Reason::PortTaken { port, .. } = reason {
            self.ports.entry(*port).or_default().push(node.node);
        }
        match lack {
            Lack::Short { by, asked, unit } => {
                let Some(resource) = resource_of(reason) else { return };
                let resource =
                    if **unit == *Resource::DeviceShare.unit() { Resource::DeviceShare } else { resource };
                let short = Short { by: *by, asked: *asked, node: node.node };
                if asked > by {
                    nearer(&mut self.short, resource, short);
                }
                if !reason.is_about_devices() && node.fill.used_of(resource) >= *by {
                    nearer(&mut self.taken, resource, short);
                }
            }
            Lack::Has(_) | Lack::Unset => self.note_filter(reason),
            Lack::Without(thing) => {
                let missing = if *reason == Reason::HostVolumeMissing {
                    Missing::Volume(thing.clone())
                } else if *reason == Reason::DriverMissing {
                    Missing::Driver(thing.clone())
                } else {
                    return;
                };
                self.missing.entry(missing).or_insert(node.node);
            }
            Lack::HeldBy(_) => {}
            Lack::Plain => {
                if matches!(
                    reason,
                    Reason::DistinctHosts | Reason::DistinctProperty { .. } | Reason::NumaCores
                ) {
                    self.note_filter(reason);
                }
            }
        }
    }

    fn note_filter(&mut self, reason: &Reason) {
        self.filters.entry(reason.to_string()).or_insert_with(|| (reason.clone(), 0)).1 += 1;
    }
}

fn nearer(known: &mut BTreeMap<Resource, Short>, resource: Resource, short: Short) {
    let nearest = known.entry(resource).or_insert(short);
    if (short.by, short.node) < (nearest.by, nearest.node) {
        *nearest = short;
    }
}

/// The resource that a node has too little of.
fn resource_of(reason: &Reason) -> Option<Resource> {
    match reason {
        Reason::Misfit(misfit) => match misfit {
            Misfit::Cpu => Some(Resource::Cpu),
            Misfit::Memory => Some(Resource::Memory),
            Misfit::Disk => Some(Resource::Disk),
            Misfit::Cores => Some(Resource::Cores),
            Misfit::MaxAllocs => Some(Resource::Allocs),
            Misfit::Bandwidth => Some(Resource::Bandwidth),
            Misfit::Port { .. } | Misfit::Devices | Misfit::Volumes => None,
        },
        Reason::DynamicPorts => Some(Resource::DynamicPorts),
        Reason::DeviceMissing | Reason::DevicesTaken => Some(Resource::Devices),
        Reason::Constraint(_)
        | Reason::DriverMissing
        | Reason::DriverUnhealthy { .. }
        | Reason::Network(_)
        | Reason::SecretsProviderMissing
        | Reason::HostVolumeMissing
        | Reason::StickyVolume(_)
        | Reason::CsiVolume(_)
        | Reason::DistinctHosts
        | Reason::DistinctProperty { .. }
        | Reason::PortCollision
        | Reason::NetworkMissing
        | Reason::AddressMissing { .. }
        | Reason::PortInvalid(_)
        | Reason::PortTaken { .. }
        | Reason::NumaCores => None,
    }
}
