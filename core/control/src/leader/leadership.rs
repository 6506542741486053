//! The leader's machines: made from the state when leadership begins, gone when it ends.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use model::{
    AllocId, ClientStatus, DateTrust, DeploymentId, Eval, EvalStatus, GcOptions, JobKind, Name, NodeId,
    NodeStatus, Timestamp,
};
use state::{Command, Snapshot};

use super::clock::Rewind;
use super::ended_services::services_with_complete_allocs;
use super::majority::Majority;
use super::proposals::{Proposals, Purpose};
use super::retries::Retries;
use super::successors::Successors;
use super::update_pause::UpdatePause;
use super::updates::Report;
use super::workers::ServedKinds;
use crate::accounting::Accounting;
use crate::dependencies::DependencyWatcher;
use crate::deployment::DeploymentWatcher;
use crate::disruptions::next_poll;
use crate::drainer::Drainer;
use crate::eval_broker::EvalBroker;
use crate::gc::Sweep;
use crate::heartbeat::Heartbeats;
use crate::launcher::Launcher;
use crate::leader_call::LeaderCall;
use crate::locks::Locks;
use crate::plan_apply::PlanApplier;
use crate::plan_queue::CallId;
use crate::queue::{Blocked, Opened, Queue};
use crate::rebalance::Mover;
use crate::restarter::Restarter;
use crate::server::{Action, CallError, Event, ServerOptions, ServerStats, Start};
use crate::token::EvalIds;

/// A worker that waits for an evaluation.
#[derive(Debug)]
pub(super) struct Waiter {
    pub(super) kinds: Vec<JobKind>,
    pub(super) local: bool,
    pub(super) until: Timestamp,
}

/// Everything that only the leader has.
#[derive(Debug)]
pub(crate) struct Leader {
    pub(crate) snapshot: Snapshot,
    /// The last index included in the state with which this leader began.
    pub(super) since: u64,
    /// The date of the election or jump with which these machines began.
    pub(super) began: Timestamp,
    /// Newest index known to be committed, which the snapshot may not have reached.
    pub(super) committed_index: u64,
    pub(super) seed: u128,
    pub(super) ids: EvalIds,
    pub(super) broker: EvalBroker,
    pub(super) delivery_limit: u32,
    pub(super) remote_threshold: usize,
    /// The feature level that every server of the group knows.
    pub(crate) known: u8,
    pub(super) waiters: BTreeMap<CallId, Waiter>,
    pub(super) served: ServedKinds,
    pub(super) queue: Queue,
    pub(crate) accounting: Accounting,
    pub(super) applier: PlanApplier,
    pub(super) majority: Majority,
    pub(super) heartbeats: Heartbeats,
    pub(super) watcher: DeploymentWatcher,
    pub(super) successors: Successors,
    pub(super) dependencies: DependencyWatcher,
    pub(super) drainer: Drainer,
    pub(super) restarter: Restarter,
    pub(super) mover: Mover,
    pub(super) launcher: Launcher,
    pub(super) locks: Locks,
    pub(super) trust: DateTrust,
    pub(super) rewind: Rewind,
    pub(crate) is_clock_outvoted: bool,
    pub(super) gc: GcOptions,
    tracked_versions: usize,
    pub(super) next_gc: Timestamp,
    pub(super) next_slow_check: Timestamp,
    pub(super) proposals: Proposals,
    /// Proposals that are committed at an index that the snapshot has not reached, in the order of indexes.
    pub(super) settling: VecDeque<(u64, Purpose)>,
    pub(super) retries: Retries,
    /// The present pass of the garbage collection.
    pub(super) sweep: Option<Sweep>,
    /// Commands of the garbage collection that are not committed yet.
    pub(super) garbage_open: usize,
    /// When the last piece of a restore arrived.
    pub(super) restore_seen: Option<Timestamp>,
    /// Nodes whose new status is proposed and not committed yet.
    pub(super) statuses_open: BTreeSet<NodeId>,
    pub(super) deployments_open: BTreeSet<DeploymentId>,
    /// Commands of drains, rolling restarts, rebalances and restarted graces that the snapshot does not hold yet.
    pub(super) disruptions_open: usize,
    pub(super) updates: VecDeque<Report>,
    pub(super) updates_queued: usize,
    /// While a batch of reports is being committed: its allocations, each with the reported status.
    pub(super) updates_open: Option<Vec<(AllocId, ClientStatus)>>,
    /// Allocations that are complete by reports which the snapshot does not hold yet, with the number of those.
    pub(super) completing: BTreeMap<AllocId, usize>,
    pub(super) update_pause: UpdatePause,
}

impl Leader {
    /// The machines of a new leader, empty.
    pub(crate) fn new(now: Timestamp, trust: DateTrust, options: &ServerOptions, start: Start) -> Self {
        let Start { snapshot, seed } = start;
        let [low, high] = halves(seed);
        Self {
            committed_index: snapshot.index,
            began: now,
            since: snapshot.index,
            accounting: Accounting::new(&snapshot, now),
            successors: Successors::default(),
            dependencies: DependencyWatcher::new(&snapshot),
            snapshot,
            seed,
            ids: EvalIds::new(seed),
            broker: EvalBroker::new(options.broker, low ^ high.rotate_left(32)),
            delivery_limit: options.broker.delivery_limit,
            remote_threshold: options.remote_threshold,
            known: options.known,
            waiters: BTreeMap::new(),
            served: ServedKinds::default(),
            queue: Queue::default(),
            applier: PlanApplier::default(),
            majority: Majority::new(now, options.majority_timeout),
            heartbeats: Heartbeats::new(options.heartbeat),
            watcher: DeploymentWatcher::new(now, options.heartbeat.failover, trust),
            drainer: Drainer::new(trust),
            restarter: Restarter::default(),
            mover: Mover::default(),
            launcher: Launcher::new(Name::clone(&options.local_zone)),
            locks: Locks::default(),
            trust,
            rewind: Rewind::NotNeeded,
            is_clock_outvoted: false,
            gc: options.gc,
            tracked_versions: options.tracked_versions,
            next_gc: Timestamp::NEVER,
            next_slow_check: Timestamp::NEVER,
            proposals: Proposals::new(high),
            settling: VecDeque::new(),
            retries: Retries::default(),
            sweep: None,
            garbage_open: 0,
            restore_seen: None,
            statuses_open: BTreeSet::new(),
            deployments_open: BTreeSet::new(),
            disruptions_open: 0,
            updates: VecDeque::new(),
            updates_queued: 0,
            updates_open: None,
            completing: BTreeMap::new(),
            update_pause: UpdatePause::default(),
        }
    }

    /// Fills the machines from the state.
    pub(crate) fn restore(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        let snapshot = Arc::clone(&self.snapshot);
        self.next_gc = now + self.gc.interval;
        self.next_slow_check = now + super::timers::INTERVAL;
        if snapshot.cluster_id.is_empty() {
            let id = model::cluster_id(now, model::EvalId::derive(&[self.seed, 0x1d]).0);
            self.insist(now, Command::InitCluster { id, holds: true, source: None }, actions);
        }
        self.publish_tracked_versions(now, actions);
        self.check_date(now, actions);
        self.pause_or_resume_broker();
        self.restart_stored_graces(now, actions);
        let limits =
            snapshot.evals().filter(|eval| eval.status == EvalStatus::Blocked && !eval.quota.is_empty());
        let opened = Opened {
            nodes: snapshot.nodes().map(|node| node.id).collect(),
            limits: limits.map(|eval| Name::clone(&eval.quota)).collect(),
            csi: true,
            reshaped: true,
            ..Opened::default()
        };
        // What made room before this term is not known, so everything that was planned on an older state wakes.
        self.queue.advance(&snapshot, now, snapshot.index, opened);
        for eval in snapshot.evals() {
            match eval.status {
                EvalStatus::Pending => self.enqueue(now, Arc::clone(eval)),
                EvalStatus::Blocked => self.block(now, eval, actions),
                EvalStatus::Complete | EvalStatus::Failed | EvalStatus::Canceled => {}
            }
        }
        for node in snapshot.nodes() {
            match node.status {
                NodeStatus::Ready | NodeStatus::Init => self.heartbeats.take_over(now, node.id, true),
                NodeStatus::Disconnected => self.heartbeats.take_over(now, node.id, false),
                NodeStatus::Down => {}
            }
            self.drainer.note(node.id, Some(node));
            self.replace_stranded(now, node, actions);
        }
        // What came back shortly before this term may not have been noticed by anybody.
        let open: Vec<NodeId> = snapshot.nodes().filter(|node| node.is_ready()).map(|node| node.id).collect();
        self.evaluate_system_jobs(now, &open, actions);
        self.replace_ended_services(now, &services_with_complete_allocs(&snapshot), actions);
        for deployment in snapshot.deployments().filter(|deployment| deployment.status.is_active()) {
            self.look_at_deployment(now, deployment.id, actions);
        }
        for key in snapshot.jobs().map(|job| job.key()).filter(|key| snapshot.running_restart(key).is_some())
        {
            self.restarter.note(now, key);
        }
        self.look_at_disruptions(now, actions);
        self.check_dependencies(now, actions);
        for job in snapshot.jobs().filter(|job| job.is_periodic()) {
            self.launcher.note(&snapshot, &job.key());
        }
        for variable in snapshot.variables().filter(|variable| variable.lock.is_some()) {
            self.locks.note(now, &snapshot, &variable.key);
        }
    }

    /// Writes this server's `job_tracked_versions` to the log, so that all servers prune alike whatever their own settings.
    pub(crate) fn publish_tracked_versions(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        let command = Command::SetTrackedVersions(self.tracked_versions);
        if self.snapshot.tracked_versions != self.tracked_versions && self.all_know(&command) {
            self.insist(now, command, actions);
        }
    }

    /// Returns the start of machines that take over from these in the same term.
    pub(crate) fn successor(&self) -> Start {
        Start { snapshot: Arc::clone(&self.snapshot), seed: model::EvalId::derive(&[self.seed, 0xc10c]).0 }
    }

    /// Answers everybody who waits.
    pub(crate) fn step_down(mut self, actions: &mut Vec<Action>) {
        for call in self.waiters.into_keys() {
            actions.push(Action::AnswerDequeue { call, result: Err(CallError::NotLeader) });
        }
        for answer in self.applier.abandon() {
            actions.push(Action::AnswerPlan { call: answer.call, result: answer.result });
        }
        for report in self.updates {
            actions.push(Action::Answer { call: report.call, result: Err(CallError::NotLeader) });
        }
        for purpose in self.proposals.close_all() {
            if let Purpose::Updates(calls) = purpose {
                let lost = |call| Action::Answer { call, result: Err(CallError::NotCommitted) };
                actions.extend(calls.into_iter().map(lost));
            }
        }
    }

    /// Takes one event.
    pub(crate) fn handle(&mut self, now: Timestamp, event: Event, actions: &mut Vec<Action>) {
        match event {
            Event::Watched { .. }
            | Event::CaughtUp { .. }
            | Event::NotCaughtUp
            | Event::Replaced(_)
            | Event::AllKnow { .. }
            | Event::ClocksCompared { .. } => {}
            Event::Applied { snapshot, applied } => self.applied(now, snapshot, &applied, actions),
            Event::Proposed { id, outcome } => self.proposed(now, id, outcome, actions),
            Event::Call { id, call } => self.take_call(now, id, call, actions),
            Event::MajorityContact { age } => self.check_majority(now, age),
            Event::Pings(nodes) => {
                for node in nodes {
                    self.ping(now, node, actions);
                }
            }
            Event::Leaving { node, back_in } => self.leaving(now, node, back_in, actions),
            Event::ForceGc => {
                self.sweep = Some(Sweep::new(GcOptions::force()));
                self.collect_garbage(now, actions);
            }
            Event::Tick => self.run_timers(now, actions),
        }
        self.check_date(now, actions);
        self.check_dependencies(now, actions);
        self.wake_queue(now);
        self.serve_waiters(now, actions);
        self.advance_plans(now, actions);
        if self.update_pause.deadline().is_some() {
            self.flush_updates(now, actions);
        }
    }

    fn check_dependencies(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        if let Some(command) = self.dependencies.check(&self.snapshot, now, &mut self.ids) {
            self.propose(now, Purpose::Dependencies, command, actions);
        }
    }

    fn take_call(&mut self, now: Timestamp, id: CallId, call: LeaderCall, actions: &mut Vec<Action>) {
        match call {
            LeaderCall::Dequeue { kinds, local, until } => {
                self.wait_for_eval(now, id, Waiter { kinds, local, until }, actions);
            }
            LeaderCall::Ack { eval, token } => self.ack(now, id, eval, token, actions),
            LeaderCall::Nack { eval, token, panic } => self.nack(now, id, eval, token, panic, actions),
            LeaderCall::SubmitPlan { token, outcome } => self.submit(now, id, token, outcome, actions),
            LeaderCall::UpdateAllocs { node, seen, updates } => {
                self.take_report(now, Report { call: id, node, seen, updates }, actions);
            }
        }
    }

    /// Returns the next deadline, which is no later than the next slow check.
    pub(crate) fn next_deadline(&self, now: Timestamp) -> Timestamp {
        let waiters = self.waiters.values().map(|waiter| waiter.until).min();
        let verdicts =
            [self.heartbeats.next_deadline(), self.watcher.next_deadline(), self.locks.next_deadline()];
        [
            waiters,
            self.broker.next_deadline(),
            self.queue.next_deadline(),
            self.majority.next_check(now, verdicts.into_iter().flatten().min()),
            self.drainer.next_deadline(now),
            self.has_disruptions().then(|| next_poll(now)),
            self.launcher.next_deadline(),
            self.dependencies.next_deadline(now),
            self.successors.next_deadline(),
            self.retries.next_deadline(),
            self.update_pause.deadline(),
            self.rewind.deadline(),
            Some(self.next_gc),
            (self.sweep.is_some() && self.garbage_open == 0).then_some(now),
        ]
        .into_iter()
        .flatten()
        .fold(self.next_slow_check, Timestamp::min)
    }

    pub(crate) fn stats(&self) -> ServerStats {
        ServerStats {
            ready_evals: self.broker.ready_count(),
            outstanding_evals: self.broker.outstanding_count(),
            tracked_evals: self.broker.len(),
            blocked_evals: self.queue.len(),
            queued_plans: self.applier.queued(),
            alive_nodes: self.heartbeats.alive_count(),
            deployments: self.watcher.len(),
        }
    }

    /// Tracks a blocked evaluation; those that it replaces, or itself if another one replaces it, are cancelled.
    pub(super) fn block(&mut self, now: Timestamp, eval: &Arc<Eval>, actions: &mut Vec<Action>) {
        let overtaken = match self.queue.block(&self.snapshot, eval) {
            Blocked::Replaces(older) if older.is_empty() => return,
            Blocked::Replaces(older) => older,
            Blocked::Superseded => vec![Arc::clone(eval)],
        };
        let description = format!("existing blocked evaluation exists for job \"{}\"", eval.job.id);
        self.cancel(now, &overtaken, &description, actions);
    }
}

fn halves(seed: u128) -> [u64; 2] {
    let bytes = seed.to_be_bytes();
    let mut halves = [0; 2];
    for (half, chunk) in halves.iter_mut().zip(bytes.chunks(8)) {
        *half = chunk.iter().fold(0, |value, byte| (value << 8) | u64::from(*byte));
    }
    halves
}
