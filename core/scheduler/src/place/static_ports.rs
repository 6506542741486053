//! The static ports of a group, as a trait of cohorts.

use model::{AllocId, Node, TaskGroup};
use state::columns::ExclusiveResources;

use crate::assign::pick_ports;
use crate::lazy_use::with_held;
use crate::reason::Reason;
use crate::usage::NodeUse;

/// Whether other allocations have a group's static ports on a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PortUse {
    /// They have none of them.
    Free,
    /// They have the first.
    Taken,
    /// Anything else, for which the node is looked at alone.
    Unsure,
}

/// The static ports of a group that has any.
#[derive(Debug)]
pub(super) struct StaticPorts {
    numbers: Vec<u16>,
    /// The reason why a node on which the first is taken has no room.
    pub(super) first_taken: Reason,
}

impl StaticPorts {
    pub(super) fn of(group: &TaskGroup) -> Option<Self> {
        let asks = group.all_networks().flat_map(|(_, network)| &network.reserved_ports);
        let ports: Vec<_> =
            asks.filter_map(|ask| Some((&ask.label, u16::try_from(ask.value).ok()?))).collect();
        let &(label, port) = ports.first()?;
        Some(Self {
            numbers: ports.iter().map(|(_, port)| *port).collect(),
            first_taken: Reason::PortTaken { label: label.as_str().into(), port },
        })
    }

    /// Whether one of them meets a condition.
    pub(super) fn any(&self, condition: impl Fn(u16) -> bool) -> bool {
        self.numbers.iter().copied().any(condition)
    }

    /// Judges a node on which `held` is in use.
    pub(super) fn use_on(&self, node: &Node, held: &ExclusiveResources, group: &TaskGroup) -> PortUse {
        if !self.any(|port| held.has_port(port)) {
            return PortUse::Free;
        }
        // Then it matters who holds a port, which the columns do not say.
        if held.is_contested() || held.has_shared_ports() {
            return PortUse::Unsure;
        }
        match pick_ports(node, &with_held(NodeUse::default(), held), group, AllocId::NONE) {
            Err(reason) if reason == self.first_taken => PortUse::Taken,
            Ok(_) | Err(_) => PortUse::Unsure,
        }
    }
}
