//! Replacement of allocations whose ports are on an address that their node has lost.

use std::net::IpAddr;
use std::sync::Arc;

use model::{Alloc, AssignedPort, Node, NodeNetwork, TaskGroup, Timestamp};

use super::Leader;
use crate::request::{StopAlloc, lost_addresses, stop_alloc};
use crate::server::Action;

impl Leader {
    /// Nobody can reach them, so no limit on disruptions applies.
    pub(super) fn replace_stranded(&mut self, now: Timestamp, node: &Node, actions: &mut Vec<Action>) {
        for address in lost_addresses(node) {
            let is_stranded = |alloc: &Alloc| {
                let stays = !alloc.is_terminal() && !alloc.transition().should_migrate();
                let mut ports = alloc.assigned.ports.iter().filter(|port| port.host_ip == *address);
                stays && ports.any(|port| can_replace(node, alloc, port))
            };
            let snapshot = Arc::clone(&self.snapshot);
            for alloc in snapshot.allocs_on_node(node.id).filter(|alloc| is_stranded(alloc)) {
                let request = StopAlloc {
                    id: alloc.id,
                    no_shutdown_delay: false,
                    reschedule: false,
                    eval: self.ids.next_id(),
                };
                if let Ok(command) = stop_alloc(&snapshot, now, request) {
                    self.insist(now, command, actions);
                }
            }
        }
    }
}

/// Whether an allocation is a system job's, or would leave data behind on its node.
fn is_tied_to_node(alloc: &Alloc) -> bool {
    alloc.job.kind().is_system() || alloc.task_group().is_none_or(TaskGroup::has_local_data)
}

/// Whether a replacement can have a usable address for this port, and lose nothing.
fn can_replace(node: &Node, alloc: &Alloc, port: &AssignedPort) -> bool {
    let is_given_up = |port| addresses(node, port).is_empty();
    if is_tied_to_node(alloc) {
        node.is_ready() && has_substitute(node, port) && !alloc.assigned.ports.iter().any(is_given_up)
    } else {
        has_substitute(node, port) || is_given_up(port)
    }
}

/// Returns the node's addresses in the port's host network.
fn addresses(node: &Node, port: &AssignedPort) -> Vec<IpAddr> {
    let alias = if port.host_network.is_empty() { "default" } else { &port.host_network };
    let networks = node.resources.networks.iter().filter(|network| *network.alias == *alias);
    networks.filter_map(|network| network.ip.parse().ok()).collect()
}

/// Whether the port's host network has a real address of its family. Without one, the old address may only be late after a boot.
/// For the loopback either family will do.
fn has_substitute(node: &Node, port: &AssignedPort) -> bool {
    let Ok(lost) = port.host_ip.parse::<IpAddr>() else { return false };
    let addresses = addresses(node, port);
    // While the network lists the old address, a replacement could get it again.
    !addresses.contains(&lost)
        && addresses.iter().any(|ip| !ip.is_loopback() && NodeNetwork::can_stand_in(lost, *ip))
}

#[cfg(test)]
mod tests {
    use model::EphemeralDisk;

    use super::*;

    fn port(alias: &str) -> AssignedPort {
        AssignedPort {
            label: "http".into(),
            value: 80,
            to: 0,
            host_ip: "127.0.0.1".into(),
            host_network: alias.into(),
            reserved: true,
        }
    }

    #[test]
    fn work_that_is_tied_to_its_node_is_replaced_only_there() {
        let mut sticky = testkit::job("db");
        sticky.task_groups[0].ephemeral_disk =
            Some(EphemeralDisk { sticky: true, ..EphemeralDisk::default() });
        let jobs = [testkit::job("web"), sticky, testkit::system_job("logs")].map(Arc::new);
        let replaced = |eligible, alias| {
            let node = Node { eligible, ..testkit::node(1) };
            jobs.each_ref().map(|job| can_replace(&node, &testkit::alloc(job, 0, &node), &port(alias)))
        };
        assert_eq!(replaced(true, "default"), [true, true, true]);
        assert_eq!(replaced(false, "default"), [true, false, false]);
        assert_eq!(replaced(true, "given-up"), [true, false, false]);

        let node = testkit::node(1);
        let mut on_both = testkit::alloc(&jobs[1], 0, &node);
        on_both.assigned.ports = [port("default"), port("given-up")].into();
        assert!(!can_replace(&node, &on_both, &port("default")));
    }

    #[test]
    fn an_address_of_either_family_stands_in_for_the_loopback() {
        let mut node = testkit::node(1);
        for (ip, stands_in) in [("10.0.0.1", true), ("fd00::1", true), ("127.0.0.1", false)] {
            node.resources.networks[0].ip = ip.into();
            assert_eq!(has_substitute(&node, &port("default")), stands_in, "{ip}");
            assert!(!has_substitute(&node, &port("local")));
        }
    }
}
