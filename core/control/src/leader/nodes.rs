//! Nodes: pings, silence, and the drains and deployments that their allocations belong to.

use std::sync::Arc;

use model::{DeploymentId, Nanos, NodeId, NodeStatus, Timestamp};

use super::Leader;
use super::proposals::Purpose;
use crate::disruptions::Disruptions;
use crate::heartbeat::Pulse;
use crate::request;
use crate::server::Action;

/// The feature level from which on schedulers stop what runs on when they replace it.
const REPLACES_RUNNING: u8 = 1;

impl Leader {
    pub(super) fn ping(&mut self, now: Timestamp, node: NodeId, actions: &mut Vec<Action>) {
        if self.heartbeats.renew(now, node) || self.snapshot.node(node).is_none() {
            return;
        }
        if let Some(pulse) = self.heartbeats.ping(now, node) {
            self.pulse(now, pulse, actions);
        }
    }

    pub(super) fn leaving(
        &mut self,
        now: Timestamp,
        node: NodeId,
        back_in: Nanos,
        actions: &mut Vec<Action>,
    ) {
        if self.snapshot.node(node).is_none() {
            return;
        }
        if let Some(pulse) = self.heartbeats.leaving(now, node, back_in) {
            self.pulse(now, pulse, actions);
        }
    }

    /// Proposes what a pulse means, unless the state says so already.
    pub(super) fn pulse(&mut self, now: Timestamp, pulse: Pulse, actions: &mut Vec<Action>) {
        match pulse {
            Pulse::Alive(node) => self.set_status(now, node, NodeStatus::Ready, actions),
            Pulse::Silent(node) => self.set_status(now, node, NodeStatus::Disconnected, actions),
            Pulse::GraceOver(node) => self.set_status(now, node, NodeStatus::Down, actions),
        }
    }

    /// Brings the state of a node in line with its pings, once no change of it is in flight.
    pub(super) fn reconcile_node(&mut self, now: Timestamp, node: NodeId, actions: &mut Vec<Action>) {
        let Some(known) = self.snapshot.node(node) else { return };
        let Some(pulse) = self.heartbeats.pulse(node) else { return };
        let settled = match (pulse, known.status) {
            (Pulse::Alive(_), status) => status == NodeStatus::Ready,
            (Pulse::Silent(_), status) => status == NodeStatus::Disconnected,
            (Pulse::GraceOver(_), NodeStatus::Disconnected) => !known.awaited,
            (Pulse::GraceOver(_), status) => status == NodeStatus::Down,
        };
        if !settled {
            self.pulse(now, pulse, actions);
        }
    }

    fn set_status(&mut self, now: Timestamp, id: NodeId, status: NodeStatus, actions: &mut Vec<Action>) {
        let Some(node) = self.snapshot.node(id) else { return };
        if node.status == status || self.statuses_open.contains(&id) {
            return;
        }
        let snapshot = Arc::clone(&self.snapshot);
        let command = if status == NodeStatus::Down && self.heartbeats.has_left(id) {
            request::leave(&snapshot, now, &mut self.ids, id)
        } else {
            request::set_status(&snapshot, now, &mut self.ids, id, status)
        };
        if let Ok(command) = command {
            self.statuses_open.insert(id);
            self.propose(now, Purpose::NodeStatus(id), command, actions);
        }
    }

    pub(super) fn look_at_deployment(&mut self, now: Timestamp, id: DeploymentId, actions: &mut Vec<Action>) {
        if self.deployments_open.contains(&id) {
            return;
        }
        let snapshot = Arc::clone(&self.snapshot);
        self.watcher.replaces_running = self.known.max(snapshot.level) >= REPLACES_RUNNING;
        self.watcher.confirmed_until = self.majority.confirmed_until(now);
        let commands = self.watcher.look(&snapshot, now, &mut self.ids, id);
        for command in commands {
            self.deployments_open.insert(id);
            self.propose(now, Purpose::Deployment(id), command, actions);
        }
    }

    /// Whether a node drains, a rolling restart awaits a step, or a rebalance is in progress.
    pub(super) fn has_disruptions(&self) -> bool {
        !self.drainer.is_idle() || !self.restarter.is_idle() || self.snapshot.running_rebalance().is_some()
    }

    /// Moves drains, rolling restarts and the rebalance on, once the state shows what they decided last.
    pub(super) fn look_at_disruptions(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        if self.disruptions_open > 0 || !self.has_disruptions() {
            return;
        }
        let mut disruptions = Disruptions::new(&self.snapshot, now, self.applier.plans_in_flight());
        let mut commands = self.drainer.look(&mut disruptions, &mut self.ids);
        commands.extend(self.restarter.look(&mut disruptions));
        commands.extend(self.mover.look(&mut disruptions, &mut self.ids));
        self.disruptions_open += commands.len();
        for command in commands {
            self.propose(now, Purpose::Disruption, command, actions);
        }
    }
}
