//! The node's addresses. It keeps the one that it has while the host has it, and otherwise takes a new one.
//!
//! An address that is gone becomes a condition, for which the leader replaces the allocations with ports on it.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{IpAddr, UdpSocket};
use std::time::Duration;

use fingerprint::{Interface, Options};
use model::{AssignedPort, ConditionKind, DEFAULT_NETWORK, Name, NodeNetwork, TaskGroup};
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::message::Message;
use crate::node::host;
use crate::node::networks::{self, is_gone};
use crate::shared::Shared;
use crate::task::AllocContext;

/// The time for which a change has to last. Addresses go for a moment when the network is restarted.
const GRACE: Duration = Duration::from_secs(5);
/// The time after the agent's start for which the node keeps addresses that it had before and still lacks.
const LATEST: Duration = Duration::from_mins(2);
/// The longest time that an allocation waits for the addresses of its ports. The servers replace it after `LATEST`, if at all.
const LONGEST_WAIT: Duration = LATEST.saturating_add(Duration::from_secs(30));
const POLL: Duration = Duration::from_millis(250);

pub(super) struct Addresses {
    lost: BTreeSet<Name>,
    /// What waits to be confirmed, and since when.
    pending: Option<(Change, Instant)>,
    started: Instant,
    /// The node's addresses that the host has lacked ever since; unknown before the first look.
    late: Option<BTreeSet<Name>>,
    /// The address on the node's own interface, while another interface stands in.
    left: Option<NodeNetwork>,
    /// The address that the node last had on such an interface, or of the other family.
    stand_in: Option<Name>,
}

#[derive(Clone, PartialEq)]
struct Change {
    networks: Vec<NodeNetwork>,
    lost: BTreeSet<Name>,
}

impl Addresses {
    pub(super) fn new(stand_in: Option<Name>) -> Self {
        Self {
            lost: BTreeSet::new(),
            pending: None,
            started: Instant::now(),
            late: None,
            left: None,
            stand_in,
        }
    }

    /// Returns false if it wants another look soon: a change waits to be confirmed, or a lost address is in use or may be late.
    pub(super) async fn follow(&mut self, shared: &Shared, engine: &mpsc::Sender<Message>) -> bool {
        let Some(interfaces) = interfaces(shared).await else { return true };
        let node = shared.node.current();
        let known = &node.resources.networks;
        let networks = self.choose(shared, known, &interfaces);
        let change =
            Change { lost: lost(shared, &networks, self.stand_in.as_deref(), &interfaces), networks };

        let is_changed = change.networks != *known;
        if (is_changed || !change.lost.is_subset(&self.lost)) && !self.has_lasted(&change, Instant::now()) {
            return false;
        }

        if let Some(own) = known.first().filter(|own| self.late.iter().any(|late| late.contains(&own.ip))) {
            self.left.get_or_insert_with(|| own.clone());
        }
        self.left.take_if(|left| change.networks.first().is_some_and(|own| own.device == left.device));
        if is_changed {
            take(shared, engine, change.networks).await;
        }
        self.note_stand_in(shared);
        report(shared, &change.lost);
        (self.lost, self.pending) = (change.lost, None);
        self.lost.is_empty() || (self.started.elapsed() >= LATEST && !has_ports_on(shared, &self.lost))
    }

    /// Returns the networks that the node should announce instead of the `known` ones.
    fn choose(
        &mut self,
        shared: &Shared,
        known: &[NodeNetwork],
        interfaces: &[Interface],
    ) -> Vec<NodeNetwork> {
        let missing = networks::missing(known, interfaces);
        let late = self.late.get_or_insert_with(|| missing.clone());
        late.retain(|ip| missing.contains(ip));

        let (config, recorded) = (&shared.config, shared.db.address());
        if let Some(back) =
            self.left.as_ref().and_then(|left| networks::back_on(config, known, left, interfaces))
        {
            back
        } else if late.is_empty() || self.started.elapsed() < LATEST {
            networks::wanted(config, known, recorded, interfaces)
        } else {
            networks::without_late(config, known, late, &of_local_data(shared), recorded, interfaces)
        }
    }

    /// Records the node's address if it only stands in, and forgets a stand-in that has become its own.
    fn note_stand_in(&mut self, shared: &Shared) {
        let Some(own) = host::address(&shared.node.current()).filter(|own| !own.is_loopback()) else {
            return;
        };
        let is_of_other_family =
            shared.db.address().is_some_and(|recorded| !NodeNetwork::can_stand_in(recorded, own));
        let own = Name::from(own.to_string());
        let stand_in = if self.left.is_some() || is_of_other_family {
            Some(own)
        } else {
            self.stand_in.clone().filter(|ip| *ip != own)
        };
        if stand_in != self.stand_in {
            shared.db.put_stand_in(stand_in.as_deref());
            self.stand_in = stand_in;
        }
    }

    /// Whether this very change has been seen for long enough.
    fn has_lasted(&mut self, change: &Change, now: Instant) -> bool {
        self.pending.take_if(|(pending, _)| pending != change);
        let (_, since) = self.pending.get_or_insert_with(|| (change.clone(), now));
        now - *since >= GRACE
    }
}

/// Returns the addresses in use or on offer that others cannot reach.
fn lost(
    shared: &Shared,
    networks: &[NodeNetwork],
    stand_in: Option<&str>,
    interfaces: &[Interface],
) -> BTreeSet<Name> {
    let live = shared.allocs.live();
    let ports = || live.iter().flat_map(|context| &context.assigned.ports);
    let left = ports().filter(|port| is_left_behind(port, networks, stand_in)).map(|port| &port.host_ip);
    let used = ports().map(|port| &port.host_ip).chain(on_offer(networks));
    used.filter(|ip| is_gone(ip, interfaces)).chain(left).cloned().collect()
}

fn has_ports_on(shared: &Shared, addresses: &BTreeSet<Name>) -> bool {
    shared
        .allocs
        .live()
        .iter()
        .flat_map(|context| &context.assigned.ports)
        .any(|port| addresses.contains(&port.host_ip))
}

/// Returns the addresses on which the scheduler gives out ports: the node's own, and those of named networks.
fn on_offer(networks: &[NodeNetwork]) -> impl Iterator<Item = &Name> {
    let named = networks.iter().filter(|network| &*network.alias != DEFAULT_NETWORK);
    networks.first().into_iter().chain(named).map(|network| &network.ip)
}

/// Reports the addresses that a starting node announces although its host lacks them. Its first registration would otherwise
/// end the conditions of the last agent, and work that has waited would be placed there.
pub(crate) async fn report_late_addresses(shared: &Shared) {
    let Some(interfaces) = interfaces(shared).await else { return };
    let node = shared.node.current();
    let late: BTreeSet<Name> =
        on_offer(&node.resources.networks).filter(|ip| is_gone(ip, &interfaces)).cloned().collect();
    if !late.is_empty() {
        report(shared, &late);
        shared.node.change(|node| node.conditions = shared.conditions.list());
    }
}

fn report(shared: &Shared, lost: &BTreeSet<Name>) {
    shared.conditions.retain(ConditionKind::Address, |ip| lost.contains(ip));
    for ip in lost {
        let failure =
            format!("this node no longer has the address {ip}, so services there cannot be reached");
        shared.conditions.report(ConditionKind::Address, ip, Some(failure));
    }
}

/// Returns the host networks on which allocations with local data have ports. One that has failed still has its data here.
fn of_local_data(shared: &Shared) -> BTreeSet<Name> {
    let contexts: Vec<_> = shared.allocs.all().into_iter().filter_map(|view| view.context).collect();
    let tied = contexts.iter().filter(|context| context.task_group().is_some_and(TaskGroup::has_local_data));
    tied.flat_map(|context| &context.assigned.ports).map(|port| Name::clone(&port.host_network)).collect()
}

/// Gives a node that has only its loopback a real address at once, if there is one. Work that has waited for the node would otherwise
/// start on the loopback, and be replaced seconds later.
pub(crate) async fn leave_loopback(shared: &Shared, engine: &mpsc::Sender<Message>) {
    let node = shared.node.current();
    if host::address(&node).is_some_and(|address| address.is_loopback())
        && let Some(interfaces) = interfaces(shared).await
    {
        let networks =
            networks::wanted(&shared.config, &node.resources.networks, shared.db.address(), &interfaces);
        if networks != node.resources.networks {
            take(shared, engine, networks).await;
        }
    }
}

/// Waits until the host has the addresses of an allocation's ports, or the allocation is to stop. After a boot they may be late, or the
/// servers may be about to replace it. At the limit it starts, since its tasks may not bind to them.
pub(crate) async fn await_addresses(shared: &Shared, context: &AllocContext) {
    let addresses: BTreeSet<IpAddr> =
        context.assigned.ports.iter().filter_map(|port| port.host_ip.parse().ok()).collect();
    let is_missing = |ip: &IpAddr| {
        UdpSocket::bind((*ip, 0)).is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable)
    };
    let Some(ip) = addresses.iter().find(|ip| is_missing(ip)) else { return };
    tracing::warn!(alloc = %context.id, "waiting for the address {ip}, which this host lacks");

    let limit = Instant::now() + LONGEST_WAIT;
    while addresses.iter().any(is_missing) && Instant::now() < limit && !shared.allocs.is_stopping(context.id)
    {
        tokio::time::sleep(POLL).await;
    }
}

async fn interfaces(shared: &Shared) -> Option<Vec<Interface>> {
    let options = Options { interface: None, ..host::options(&shared.config) };
    shared.block(move || fingerprint::interfaces(&options)).await?.ok()
}

async fn take(shared: &Shared, engine: &mpsc::Sender<Message>, networks: Vec<NodeNetwork>) {
    let old = host::address(&shared.node.current());
    shared.db.put_networks(&networks);
    shared.node.change(|node| host::set_networks(node, networks));
    if let Some(address) = host::address(&shared.node.current()).filter(|new| Some(*new) != old) {
        tracing::warn!("this node's address is now {address}");
        host::record_address(&shared.db, address, shared.config.resources.address_family);
        // The engine is gone only when the client is.
        let _ = engine.send(Message::AddressChanged).await;
    }
}

/// Whether a port was assigned while the loopback or `stand_in` took the place of the address that the node has now.
fn is_left_behind(port: &AssignedPort, networks: &[NodeNetwork], stand_in: Option<&str>) -> bool {
    let stands_in = |ip: &str| Some(ip) == stand_in || ip.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    let default = networks.iter().find(|network| &*network.alias == DEFAULT_NETWORK);
    port.is_on_default_network()
        && stands_in(&port.host_ip)
        && default.is_some_and(|network| !stands_in(&network.ip))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_does_not_inherit_the_time_of_the_one_before() {
        let change = |ip: &str| Change { networks: Vec::new(), lost: [Name::from(ip)].into() };
        let (mut addresses, start) = (Addresses::new(None), Instant::now());
        assert!(!addresses.has_lasted(&change("10.0.0.1"), start));
        assert!(!addresses.has_lasted(&change("10.0.0.2"), start + GRACE));
        assert!(addresses.has_lasted(&change("10.0.0.2"), start + GRACE * 2));
    }

    #[test]
    fn a_port_on_a_stand_in_is_left_behind_unless_its_network_is_there() {
        for (ip, stand_in) in [("127.0.0.1", None), ("10.9.0.1", Some("10.9.0.1"))] {
            let port = |alias: &str| AssignedPort {
                label: "http".into(),
                value: 80,
                to: 0,
                host_ip: ip.into(),
                host_network: alias.into(),
                reserved: true,
            };
            let mut networks = testkit::node(1).resources.networks;
            assert!(is_left_behind(&port("default"), &networks, stand_in));
            assert!(!is_left_behind(&port("local"), &networks, stand_in));

            networks[0].ip = ip.into();
            assert!(!is_left_behind(&port("default"), &networks, stand_in));
        }
    }
}
