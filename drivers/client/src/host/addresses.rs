//! The node's addresses. It keeps the one that it has while the host has it, and otherwise takes a new one.
//!
//! An address that is gone becomes a condition, for which the leader replaces the allocations with ports on it.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{IpAddr, UdpSocket};
use std::time::Duration;

use fingerprint::{Interface, Options};
use model::{AssignedPort, ConditionKind, Name, NodeNetwork};
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::message::Message;
use crate::node::host;
use crate::node::networks::{self, is_gone};
use crate::shared::Shared;
use crate::task::AllocContext;

/// The time for which a change has to last. Addresses go for a moment when the network is restarted.
const GRACE: Duration = Duration::from_secs(5);
/// The longest time that an allocation waits for the addresses of its ports.
const LONGEST_WAIT: Duration = Duration::from_mins(1);
/// The time after the agent's start for which the node keeps addresses that it had before and still lacks.
const LATEST: Duration = Duration::from_mins(2);
const POLL: Duration = Duration::from_millis(250);

pub(super) struct Addresses {
    lost: BTreeSet<Name>,
    differs_since: Option<Instant>,
    /// Set until the host has had all of the node's addresses.
    awaited_until: Option<Instant>,
}

impl Addresses {
    pub(super) fn new() -> Self {
        Self { lost: BTreeSet::new(), differs_since: None, awaited_until: Some(Instant::now() + LATEST) }
    }

    /// Returns false while a change waits to be confirmed.
    pub(super) async fn follow(&mut self, shared: &Shared, engine: &mpsc::Sender<Message>) -> bool {
        let Some(interfaces) = interfaces(shared).await else { return true };
        let node = shared.node.current();
        let (known, recorded) = (&node.resources.networks, shared.db.address());
        if !known.iter().any(|network| is_gone(&network.ip, &interfaces)) {
            self.awaited_until = None;
        }
        let networks = if self.awaited_until.is_some_and(|until| until <= Instant::now()) {
            networks::without_late(&shared.config, known, recorded, &interfaces)
        } else {
            networks::wanted(&shared.config, known, recorded, &interfaces)
        };

        let live = shared.allocs.live();
        let ports = || live.iter().flat_map(|context| &context.assigned.ports);
        let left = ports().filter(|port| is_left_on_loopback(port, &networks)).map(|port| &port.host_ip);
        let used = ports().map(|port| &port.host_ip).chain(networks.first().map(|network| &network.ip));
        let lost: BTreeSet<Name> = used.filter(|ip| is_gone(ip, &interfaces)).chain(left).cloned().collect();

        let is_changed = networks != node.resources.networks;
        if (is_changed || !lost.is_subset(&self.lost))
            && self.differs_since.get_or_insert_with(Instant::now).elapsed() < GRACE
        {
            return false;
        }

        if is_changed {
            take(shared, engine, networks).await;
        }
        shared.conditions.retain(ConditionKind::Address, |ip| lost.contains(ip));
        for ip in &lost {
            let failure =
                format!("this node no longer has the address {ip}, so services there cannot be reached");
            shared.conditions.report(ConditionKind::Address, ip, Some(failure));
        }
        (self.lost, self.differs_since) = (lost, None);
        self.lost.is_empty()
    }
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
    tracing::warn!(alloc = %context.id, "waiting up to a minute for the address {ip}, which this host lacks");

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

/// Whether a port was assigned while the node had only its loopback, which it has given up for a real address since.
fn is_left_on_loopback(port: &AssignedPort, networks: &[NodeNetwork]) -> bool {
    let is_loopback = |ip: &str| ip.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    let default = networks.iter().find(|network| &*network.alias == "default");
    matches!(&*port.host_network, "" | "default")
        && is_loopback(&port.host_ip)
        && default.is_some_and(|network| !is_loopback(&network.ip))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_on_loopback_is_left_behind_unless_its_network_is_there() {
        let port = |alias: &str| AssignedPort {
            label: "http".into(),
            value: 80,
            to: 0,
            host_ip: "127.0.0.1".into(),
            host_network: alias.into(),
            reserved: true,
        };
        let mut networks = testkit::node(1).resources.networks;
        assert!(is_left_on_loopback(&port("default"), &networks));
        assert!(!is_left_on_loopback(&port("local"), &networks));

        networks[0].ip = "127.0.0.1".into();
        assert!(!is_left_on_loopback(&port("default"), &networks));
    }
}
