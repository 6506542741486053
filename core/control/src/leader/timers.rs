//! Timers of the leader.

use std::sync::Arc;

use model::{Nanos, NodeStatus, Timestamp};

use super::Leader;
use super::proposals::Purpose;
use crate::gc::{Sweep, trusted_options};
use crate::heartbeat::Pulse;
use crate::request::may_come_back;
use crate::server::Action;

/// Slow checks are made this often.
pub(super) const INTERVAL: Nanos = Nanos::from_secs(30);

impl Leader {
    /// Takes note of the last contact with a majority. After an outage, everybody gets the time that a new leader would give.
    pub(super) fn check_majority(&mut self, now: Timestamp, age: Option<Nanos>) {
        if self.majority.check(now, age) {
            self.heartbeats.restart_graces(now);
            self.locks.restart_ttls(now, &self.snapshot);
            self.watcher.restart_grace(now);
        }
        self.pause_or_resume_broker();
    }

    /// Without a majority no plan commits, and evaluations would only use up their deliveries.
    pub(super) fn pause_or_resume_broker(&mut self) {
        self.broker.pause(self.snapshot.config.pause_eval_broker || self.majority.is_lost());
    }

    pub(super) fn run_timers(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        let confirmed = self.majority.confirmed_until(now);

        self.retry_due(now, actions);
        self.broker.tick(now);
        self.successors.expire(now);
        self.queue.tick(now);
        self.clean_broker(now, actions);
        for pulse in self.heartbeats.tick(confirmed) {
            self.pulse(now, pulse, actions);
        }
        for deployment in self.watcher.due(confirmed) {
            self.look_at_deployment(now, deployment, actions);
        }
        self.look_at_disruptions(now, actions);
        self.launch_jobs(now, actions);
        for command in self.locks.tick(confirmed) {
            self.insist(now, command, actions);
        }
        if self.next_slow_check <= now {
            self.next_slow_check = now + INTERVAL;
            self.give_up_absent_nodes(now, actions);
            self.queue.prune(now);
        }
        if self.next_gc <= now {
            self.next_gc = now + self.gc.interval;
            self.sweep.get_or_insert_with(|| Sweep::new(trusted_options(self.gc, now, self.trust)));
        }
        self.collect_garbage(now, actions);
    }

    /// Takes the next step of the present pass, once the last one is committed.
    pub(super) fn collect_garbage(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        // The restored state may need what is garbage in this one.
        if self.snapshot.is_restoring() {
            self.sweep = None;
        }
        let Some(sweep) = self.sweep.as_mut().filter(|_| self.garbage_open == 0) else { return };

        let commands = sweep.step(&self.snapshot, now);
        self.sweep.take_if(|sweep| sweep.is_done());
        for command in commands {
            self.propose(now, Purpose::Garbage, command, actions);
        }
    }

    /// Proposes the children of the periodic jobs whose time has come.
    fn launch_jobs(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        let snapshot = Arc::clone(&self.snapshot);
        let ids = &mut self.ids;
        for (key, command) in self.launcher.launch(&snapshot, now, || ids.next_id()) {
            self.propose(now, Purpose::Launch(key), command, actions);
        }
    }

    /// A node whose grace is over stays disconnected while its allocations may come back; once the last of
    /// them is given up it is down.
    fn give_up_absent_nodes(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        let snapshot = Arc::clone(&self.snapshot);
        for node in snapshot.nodes().filter(|node| node.status == NodeStatus::Disconnected) {
            let given_up = matches!(self.heartbeats.pulse(node.id), Some(Pulse::GraceOver(_)));
            if given_up && !may_come_back(&snapshot, node.id) {
                self.pulse(now, Pulse::GraceOver(node.id), actions);
            }
        }
    }
}
