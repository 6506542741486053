//! Lazy use of a node: what is in use there, without reading its allocations until it matters who holds what.
//!
//! The columns say which ports, cores and devices are held. That is enough for picking, unless one is shared or changes hands.
//! Answers are the same as if all had been read.

use std::borrow::Cow;

use model::{AllocId, Node, NodeId, Share, TaskGroup};
use state::State;
use state::columns::{CHUNK, ExclusiveResources};

use crate::assign::{Picked, pick};
use crate::candidate_set::amounts;
use crate::fits::{fits, host_keeps};
use crate::reason::Reason;
use crate::usage::{Amounts, Claim, NodeUse, UsedDevice, UsedPort};

/// The usage of one node, read on demand.
#[derive(Debug, Clone)]
pub(crate) struct LazyUse<'a> {
    /// All plain numbers, and the ports, cores, devices and volumes of what was added or read. Only what was added may be
    /// removed here.
    pub(crate) known: NodeUse,
    /// The resources held by the snapshot's allocations, until they are read.
    unread: Option<&'a ExclusiveResources>,
    node: NodeId,
}

impl<'a> LazyUse<'a> {
    /// A node as the snapshot has it. `own_volumes` says whether somebody wants a host volume for itself.
    pub(crate) fn of(snapshot: &'a State, node: NodeId, own_volumes: bool) -> Self {
        let columns = snapshot.columns();
        let plain = columns.slot(node).map(|slot| {
            let (chunk, place) = (&columns.chunks()[slot as usize / CHUNK], slot as usize % CHUNK);
            (amounts(&chunk.used.at(place)), chunk.allocs[place])
        });
        Self::new(snapshot, node, plain.unwrap_or_default(), own_volumes)
    }

    /// The same with these plain numbers.
    pub(crate) fn new(
        snapshot: &'a State,
        node: NodeId,
        (amounts, allocs): (Amounts, u32),
        own_volumes: bool,
    ) -> Self {
        let known = NodeUse { amounts, allocs, ..NodeUse::default() };
        let mut used = Self { known, unread: snapshot.columns().held(node), node };
        // The columns do not know of volumes that any number of allocations may use.
        if own_volumes {
            used.read(snapshot);
        }
        used
    }

    /// All that is in use.
    pub(crate) fn all(&mut self, snapshot: &State) -> &mut NodeUse {
        if self.unread.is_some() {
            self.read(snapshot);
        }
        &mut self.known
    }

    fn read(&mut self, snapshot: &State) {
        let plain = (self.known.amounts, self.known.allocs);
        let mut stopping = Vec::new();
        for alloc in snapshot.allocs_on_node(self.node).filter(|alloc| !alloc.client_terminal()) {
            self.known.add(&Claim::of(alloc));
            if alloc.desired.is_terminal() {
                stopping.push((alloc.create_index, alloc.id));
            }
        }

        // Oldest first, so that the last of a chain of replacements keeps the claim.
        stopping.sort_unstable();
        for (_, id) in stopping {
            self.known.hand_over(id, |holder| snapshot.alloc(holder).is_some());
        }

        (self.known.amounts, self.known.allocs) = plain;
        self.unread = None;
    }

    /// Returns an upper bound on the ports in use.
    pub(crate) fn most_ports(&self) -> usize {
        self.known.ports.len() + self.unread.map_or(0, |held| held.ports.len())
    }

    /// Whether a port may be in use on some address.
    pub(crate) fn may_hold(&self, port: u16) -> bool {
        self.known.holder_of(port).is_some() || self.is_unread(port)
    }

    fn is_unread(&self, port: u16) -> bool {
        self.unread.is_some_and(|held| held.has_port(port))
    }

    /// Picks what a group asks for beyond plain numbers.
    ///
    /// # Errors
    /// What is missing.
    pub(crate) fn pick(
        &mut self,
        snapshot: &State,
        node: &Node,
        group: &TaskGroup,
        id: AllocId,
    ) -> Result<Picked, Reason> {
        if self.unread.is_some_and(has_only_ports)
            && let Ok(picked) = pick(node, &self.known, group, id)
            && !picked.assigned.ports.iter().any(|port| self.is_unread(port.value))
        {
            return Ok(picked);
        }

        pick(node, &self.without_holders(snapshot), group, id)
    }

    /// Returns all ports, cores and devices in use. Their holders may be missing.
    pub(crate) fn without_holders(&mut self, snapshot: &State) -> Cow<'_, NodeUse> {
        let Some(held) = self.unread.filter(|held| !held.is_contested() && !held.has_shared_ports()) else {
            return Cow::Borrowed(self.all(snapshot));
        };

        Cow::Owned(with_held(self.known.clone(), held))
    }

    /// Returns the free part of a device instance.
    pub(crate) fn device_left(&self, id: &str) -> Share {
        self.known
            .device_left(id)
            .saturating_sub(self.unread.map_or(Share::ZERO, |held| held.device_used(id)))
    }

    /// Whether all that is in use fits on the node.
    pub(crate) fn fits(&mut self, snapshot: &State, node: &Node) -> bool {
        let is_in_no_way = |held: &ExclusiveResources| {
            has_only_ports(held)
                && !held.is_contested()
                && !held.ports.iter().any(|held| host_keeps(node, &held.host_ip, held.port))
                && !self.known.ports.iter().any(|used| self.is_unread(used.port))
                && !self.known.volumes.iter().any(|volume| volume.exclusive)
        };
        if !self.unread.is_none_or(is_in_no_way) {
            self.read(snapshot);
        }
        fits(node, &self.known).is_ok()
    }
}

/// Adds the ports, cores and devices of the columns, which name no holders.
pub(crate) fn with_held(mut usage: NodeUse, held: &ExclusiveResources) -> NodeUse {
    let alloc = AllocId::NONE;
    let ports = held.ports.iter().map(|held| UsedPort { port: held.port, ip: held.host_ip.clone(), alloc });
    usage.ports.extend(ports);
    usage.cores.extend(held.cores.iter().map(|(core, _)| (*core, alloc)));
    let devices = held.devices.iter().map(|held| UsedDevice { id: held.id.clone(), alloc, share: held.used });
    usage.devices.extend(devices);

    usage.ports.sort();
    usage.cores.sort_unstable();
    usage.devices.sort_by(|left, right| left.id.cmp(&right.id));
    usage
}

const fn has_only_ports(held: &ExclusiveResources) -> bool {
    held.cores.is_empty() && held.devices.is_empty() && held.volumes.is_empty()
}
