//! Replacement of allocations whose ports are on an address that their node has lost.

use std::net::IpAddr;
use std::sync::Arc;

use model::{Alloc, AssignedPort, Node, TaskGroup, Timestamp};

use super::Leader;
use crate::request::{StopAlloc, stop_alloc};
use crate::server::Action;

impl Leader {
    /// Nobody can reach them, so no limit on disruptions applies.
    pub(super) fn replace_stranded(&mut self, now: Timestamp, node: &Node, actions: &mut Vec<Action>) {
        for address in node.lost_addresses() {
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
    let is_given_up = |port: &AssignedPort| node.addresses_in(port.network()).next().is_none();
    if is_tied_to_node(alloc) {
        node.is_ready() && has_substitute(node, port) && !alloc.assigned.ports.iter().any(is_given_up)
    } else {
        has_substitute(node, port) || is_given_up(port)
    }
}

/// Whether the port's host network gives out a real address in place of the lost one. The client decides how long to wait for an
/// address that may only be late, and announces another after that.
fn has_substitute(node: &Node, port: &AssignedPort) -> bool {
    let given_out = || node.port_addresses(port.network());
    let is_real = |ip: &str| ip.parse().is_ok_and(|ip: IpAddr| !ip.is_loopback()) && !node.has_lost(ip);
    given_out().all(|ip| *ip != port.host_ip) && given_out().any(|ip| is_real(ip))
}

#[cfg(test)]
mod tests {
    use model::{AgentCondition, ConditionKind, EphemeralDisk, NodeNetwork};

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

    #[test]
    fn the_first_address_of_the_default_network_takes_over_unless_it_is_lost_too() {
        let on_stand_in = AssignedPort { host_ip: "fd00::1".into(), ..port("default") };
        let has = |announced: &[&str], lost: &str| {
            let mut node = testkit::node(1);
            let own = node.resources.networks[0].clone();
            node.resources.networks =
                announced.iter().map(|&ip| NodeNetwork { ip: ip.into(), ..own.clone() }).collect();
            node.conditions = vec![AgentCondition {
                kind: ConditionKind::Address,
                subject: lost.into(),
                message: "".into(),
                since: Timestamp::NEVER,
            }];
            has_substitute(&node, &on_stand_in)
        };
        assert!(has(&["10.0.0.1", "fd00::1"], "fd00::1"));
        assert!(has(&["10.0.0.1"], "fd00::1"));
        assert!(!has(&["fd00::1", "10.0.0.1"], "fd00::1"));
        assert!(!has(&["10.0.0.1"], "10.0.0.1"));
    }
}
