//! Replacement of allocations whose ports are on an address that their node has lost.

use std::net::IpAddr;
use std::sync::Arc;

use model::{Alloc, AssignedPort, ConditionKind, JobKind, Node, NodeNetwork, Timestamp};

use super::Leader;
use crate::rebalance::has_local_data;
use crate::request::{StopAlloc, stop_alloc};
use crate::server::Action;

impl Leader {
    /// Nobody can reach them, so no limit on disruptions applies.
    pub(super) fn replace_stranded(&mut self, now: Timestamp, node: &Node, actions: &mut Vec<Action>) {
        let lost = node.conditions.iter().filter(|condition| condition.kind == ConditionKind::Address);
        for address in lost.map(|condition| &condition.subject) {
            let is_stranded = |alloc: &Alloc| {
                let stays = !alloc.is_terminal() && !alloc.transition().should_migrate();
                let mut ports = alloc.assigned.ports.iter().filter(|port| port.host_ip == *address);
                stays
                    && can_be_replaced(node, alloc.job.kind())
                    && ports.any(|port| has_substitute(node, port) || can_leave(node, alloc, port))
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

/// The work of a system job has no other node to go to, so it stays until its own takes allocations.
fn can_be_replaced(node: &Node, kind: JobKind) -> bool {
    !kind.is_system() || node.is_ready()
}

/// Whether the node has given up the port's host network, and the allocation loses nothing by going to another.
fn can_leave(node: &Node, alloc: &Alloc, port: &AssignedPort) -> bool {
    addresses(node, port).is_empty()
        && !alloc.job.kind().is_system()
        && alloc.task_group().is_some_and(|group| !has_local_data(group))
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
    fn sysbatch_work_stays_on_an_ineligible_node() {
        let mut node = testkit::node(1);
        assert!(can_be_replaced(&node, JobKind::Sysbatch));
        node.eligible = false;
        assert!(!can_be_replaced(&node, JobKind::Sysbatch));
        assert!(can_be_replaced(&node, JobKind::Batch));
    }

    #[test]
    fn only_work_without_data_leaves_a_network_that_is_given_up() {
        let node = testkit::node(1);
        let leaves = |sticky, alias| {
            let mut job = testkit::job("web");
            job.task_groups[0].ephemeral_disk = Some(EphemeralDisk { sticky, ..EphemeralDisk::default() });
            can_leave(&node, &testkit::alloc(&Arc::new(job), 0, &node), &port(alias))
        };
        assert!(leaves(false, "storage"));
        assert!(!leaves(true, "storage"));
        assert!(!leaves(false, "default"));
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
