//! Proposals in flight, and what each was for.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{AllocId, DeploymentId, JobKey, Nanos, NodeId, Timestamp};
use state::{Command, Entry};

use super::Leader;
use super::clock::Rewind;
use crate::plan_queue::CallId;
use crate::server::{Action, CallError, Proposal, ProposalOutcome};

/// The longest pause between the entries of a restore that still goes on.
const RESTORE_PAUSE: Nanos = Nanos::from_secs(10);

/// The purpose of a proposal.
#[derive(Debug)]
pub(super) enum Purpose {
    /// Commits plans.
    Plans,
    /// Changes the status of a node.
    NodeStatus(NodeId),
    /// Moves a deployment on.
    Deployment(DeploymentId),
    /// Moves allocations off draining nodes, or a rolling restart on.
    Disruption,
    /// Restarts the graces of these allocations.
    Graces(Vec<AllocId>),
    /// Releases or fails groups that wait for dependencies.
    Dependencies,
    /// Launches a periodic job.
    Launch(JobKey),
    /// Stores reports of clients.
    Updates(Vec<CallId>),
    /// Forgets what is terminal. The next pass does what is lost.
    Garbage,
    /// Sets the region's date back.
    Rewind,
    /// This command, kept to be proposed again when it is lost.
    Command(Box<Command>),
}

/// Proposals in flight by number.
#[derive(Debug)]
pub(super) struct Proposals {
    last: u64,
    open: BTreeMap<u64, Purpose>,
}

impl Proposals {
    /// No proposals; their numbers follow from the term's seed, so that the outcome of one that an earlier leader of
    /// this server made is not taken for an outcome of ours.
    pub(super) fn new(seed: u64) -> Self {
        Self { last: seed >> 2, open: BTreeMap::new() }
    }

    /// The next number, taken for `purpose`.
    pub(super) fn open(&mut self, purpose: Purpose) -> u64 {
        self.last += 1;
        self.open.insert(self.last, purpose);
        self.last
    }

    /// Ends a proposal.
    pub(super) fn close(&mut self, id: u64) -> Option<Purpose> {
        self.open.remove(&id)
    }

    /// Ends all of them.
    pub(super) fn close_all(&mut self) -> impl Iterator<Item = Purpose> {
        std::mem::take(&mut self.open).into_values()
    }
}

impl Leader {
    /// Whether every server of the group knows a command; until then there has to be an older way.
    pub(super) fn all_know(&self, command: &Command) -> bool {
        command.level() <= self.usable_level()
    }

    /// Returns the highest feature level that may be proposed: one that every server knows, or that the cluster has used.
    pub(super) fn usable_level(&self) -> u8 {
        self.known.max(self.snapshot.level)
    }

    /// Whether a verdict on the present state could be committed after a restore, and would then act on the restored one.
    fn could_cross_restore(&self, now: Timestamp, purpose: &Purpose) -> bool {
        matches!(
            purpose,
            Purpose::Disruption
                | Purpose::Graces(_)
                | Purpose::Deployment(_)
                | Purpose::Dependencies
                | Purpose::Garbage
        ) && self.restore_seen.is_some_and(|seen| (seen..seen + RESTORE_PAUSE).contains(&now))
    }

    /// Proposes a command. One that has to wait for older servers or for a restore counts as lost, and is tried again like that.
    pub(super) fn propose(
        &mut self,
        now: Timestamp,
        purpose: Purpose,
        command: Command,
        actions: &mut Vec<Action>,
    ) {
        if matches!(purpose, Purpose::Garbage) {
            self.garbage_open += 1;
        }
        let has_to_wait = !self.all_know(&command) || self.could_cross_restore(now, &purpose);
        let id = self.proposals.open(purpose);
        if has_to_wait {
            return self.proposed(now, id, ProposalOutcome::Lost, actions);
        }
        actions.push(Action::Propose(vec![Proposal { id, entry: Entry::new(now, command) }]));
    }

    /// Goes on after a proposal; what the state refused is as good as done: it would refuse it again.
    pub(super) fn proposed(
        &mut self,
        now: Timestamp,
        id: u64,
        outcome: ProposalOutcome,
        actions: &mut Vec<Action>,
    ) {
        let index = outcome.index();
        self.committed_index = self.committed_index.max(index.unwrap_or(0));
        if index.is_some() {
            self.retries.succeeded();
        }
        match self.proposals.close(id) {
            Some(Purpose::Plans) => self.plans_proposed(now, id, outcome, actions),
            Some(Purpose::Updates(calls)) => {
                let result = index.map(|_| ()).ok_or(CallError::NotCommitted);
                actions.extend(calls.into_iter().map(|call| Action::Answer { call, result: result.clone() }));
                self.settle_or_wait(now, id, index, Purpose::Updates(Vec::new()), actions);
            }
            Some(Purpose::Launch(job)) if index.is_none() => self.launcher.lost(now, &job),
            Some(
                purpose @ (Purpose::NodeStatus(..)
                | Purpose::Deployment(_)
                | Purpose::Dependencies
                | Purpose::Disruption
                | Purpose::Graces(_)
                | Purpose::Launch(_)
                | Purpose::Rewind
                | Purpose::Command(_)),
            ) => self.settle_or_wait(now, id, index, purpose, actions),
            Some(Purpose::Garbage) => self.garbage_open -= 1,
            None => {}
        }
    }

    /// Proposes a command that has no subject, and proposes it again if it is lost.
    pub(super) fn insist(&mut self, now: Timestamp, command: Command, actions: &mut Vec<Action>) {
        self.propose(now, Purpose::Command(Box::new(command.clone())), command, actions);
    }

    /// Goes on after a proposal: once the snapshot holds it, or after a wait when it was lost (no `index`).
    fn settle_or_wait(
        &mut self,
        now: Timestamp,
        id: u64,
        index: Option<u64>,
        purpose: Purpose,
        actions: &mut Vec<Action>,
    ) {
        match index {
            None => self.retries.lost(now, id, purpose),
            Some(_) if matches!(purpose, Purpose::Command(_)) => {}
            Some(index) => self.settle_at(now, index, purpose, actions),
        }
    }

    /// Tries again what was lost long enough ago.
    pub(super) fn retry_due(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        // Ends: what is lost again waits anew, beyond `now`.
        while let Some(purpose) = self.retries.pop_due(now) {
            match purpose {
                Purpose::Command(command) => self.insist(now, *command, actions),
                Purpose::Graces(allocs) => self.propose_graces(now, allocs, actions),
                Purpose::Deployment(deployment) => {
                    self.watcher.lost(&self.snapshot, deployment);
                    self.settle(now, Purpose::Deployment(deployment), actions);
                }
                purpose @ (Purpose::Plans
                | Purpose::NodeStatus(..)
                | Purpose::Dependencies
                | Purpose::Disruption
                | Purpose::Launch(_)
                | Purpose::Updates(_)
                | Purpose::Rewind
                | Purpose::Garbage) => self.settle(now, purpose, actions),
            }
        }
    }

    /// Goes on after a proposal once the snapshot holds it: what is decided before would be decided twice.
    fn settle_at(&mut self, now: Timestamp, index: u64, purpose: Purpose, actions: &mut Vec<Action>) {
        if index > self.snapshot.index {
            self.settling.push_back((index, purpose));
        } else {
            self.settle(now, purpose, actions);
        }
    }

    /// Goes on after the proposals that the snapshot holds by now.
    pub(super) fn settle_due(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        while self.settling.front().is_some_and(|entry| entry.0 <= self.snapshot.index) {
            if let Some((_, purpose)) = self.settling.pop_front() {
                self.settle(now, purpose, actions);
            }
        }
    }

    fn settle(&mut self, now: Timestamp, purpose: Purpose, actions: &mut Vec<Action>) {
        match purpose {
            Purpose::NodeStatus(node) => {
                self.statuses_open.remove(&node);
                self.reconcile_node(now, node, actions);
            }
            Purpose::Deployment(deployment) => {
                self.deployments_open.remove(&deployment);
                self.look_at_deployment(now, deployment, actions);
            }
            Purpose::Rewind => self.rewind = Rewind::NotNeeded,
            Purpose::Dependencies => self.dependencies.settle(),
            Purpose::Disruption | Purpose::Graces(_) => {
                self.disruptions_open -= 1;
                self.look_at_disruptions(now, actions);
            }
            Purpose::Updates(_) => self.settle_updates(now, actions),
            Purpose::Launch(job) => {
                let snapshot = Arc::clone(&self.snapshot);
                self.launcher.settle(&snapshot, &job);
            }
            Purpose::Plans | Purpose::Garbage | Purpose::Command(_) => {}
        }
    }
}
