//! Replacement of allocations whose ports are on an address that their node has lost.

use std::sync::Arc;

use model::{Alloc, ConditionKind, Node, Timestamp};

use super::Leader;
use crate::request::{StopAlloc, stop_alloc};
use crate::server::Action;

impl Leader {
    /// Nobody can reach them, so no limit on disruptions applies.
    pub(super) fn replace_stranded(&mut self, now: Timestamp, node: &Node, actions: &mut Vec<Action>) {
        let lost = node.conditions.iter().filter(|condition| condition.kind == ConditionKind::Address);
        for address in lost.map(|condition| &condition.subject) {
            // Until the client has another address, replacements could get this one again.
            if node.resources.networks.iter().any(|network| network.ip == *address) {
                continue;
            }

            let is_stranded = |alloc: &Alloc| {
                let stays = !alloc.is_terminal() && !alloc.transition().should_migrate();
                stays && alloc.assigned.ports.iter().any(|port| port.host_ip == *address)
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
