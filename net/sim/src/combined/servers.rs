//! A leader and its workers on a log that loses nothing.
//!
//! Entries are committed in order, but chance decides when, and how far each worker gets in between. So decisions are made on states
//! that are out of date, as they are in a real cluster.

use std::collections::VecDeque;
use std::sync::Arc;

use control::csi::Step as CsiStep;
use control::{
    Action, CallId, Event, HeartbeatOptions, LeaderCall, ProposalOutcome, Server, ServerOptions, Start,
    Worker, WorkerAction, WorkerEvent,
};
use model::{
    AllocUpdate, CsiPublication, Eval, JobKind, Nanos, NodeId, Outcome, PublicationPhase, Timestamp, Uptime,
};
use state::apply::CsiCommand;
use state::{Applied, Command, Entry, Snapshot, State};

use super::clock::Clock;
use super::judge::Verdict;
use crate::Random;

const WORKERS: usize = 2;
/// The call of every client's report. Each worker's calls have its number.
const REPORT: CallId = CallId(u64::MAX);
/// More steps within one second mean that something goes round in circles.
const MAX_STEPS: u64 = 5_000;

/// An entry that was committed.
pub(super) struct Commit {
    /// The true date.
    pub(super) at: Timestamp,
    pub(super) before: Snapshot,
    pub(super) after: Snapshot,
    pub(super) command: Command,
    pub(super) applied: Arc<Applied>,
}

/// A run of the scheduler.
pub(super) struct Decision {
    /// By the leader's clock.
    pub(super) date: Timestamp,
    pub(super) state: Snapshot,
    pub(super) eval: Arc<Eval>,
    pub(super) outcome: Outcome,
}

pub(super) struct Servers {
    pub(super) state: Snapshot,
    /// What has happened since the world last took these.
    pub(super) commits: Vec<Commit>,
    pub(super) decisions: Vec<Decision>,
    /// Set when a report may not have been stored, so that clients have to connect anew.
    pub(super) dropped_reports: bool,
    /// The leader's.
    pub(super) clock: Clock,
    server: Server,
    term: u64,
    wake_at: Option<Uptime>,
    events: VecDeque<Event>,
    /// Entries that are not committed yet; the leader's own have a number.
    log: VecDeque<(Option<u64>, Command)>,
    /// Commands whose author waits for the answer to the one before.
    sequels: VecDeque<Command>,
    workers: [(Worker, VecDeque<WorkerEvent>); WORKERS],
    /// Whether the last second left work unfinished.
    lags: bool,
}

impl Servers {
    pub(super) fn new() -> Self {
        let heartbeat = HeartbeatOptions { failover: Nanos::from_secs(30), ..HeartbeatOptions::default() };
        let mut servers = Self {
            state: Arc::new(State::new()),
            commits: Vec::new(),
            decisions: Vec::new(),
            dropped_reports: false,
            server: Server::new(ServerOptions { heartbeat, ..ServerOptions::default() }),
            clock: Clock::default(),
            term: 0,
            wake_at: None,
            events: VecDeque::new(),
            log: VecDeque::new(),
            sequels: VecDeque::new(),
            workers: std::array::from_fn(|_| (Worker::default(), VecDeque::from([WorkerEvent::Start]))),
            lags: true,
        };
        servers.elect();
        servers
    }

    /// Begins a new term, in which the leader knows only the state.
    pub(super) fn elect(&mut self) {
        self.term += 1;
        self.send(Event::Watched { term: self.term, leading: true });
    }

    pub(super) fn send(&mut self, event: Event) {
        self.events.push_back(event);
    }

    pub(super) fn propose(&mut self, command: Command) {
        self.log.push_back((None, command));
    }

    pub(super) fn propose_in_turn(&mut self, commands: Vec<Command>) {
        self.sequels.extend(commands);
    }

    pub(super) fn report(&mut self, node: NodeId, updates: Vec<AllocUpdate>) {
        let call = LeaderCall::UpdateAllocs { node, seen: self.state.index, updates };
        self.send(Event::Call { id: REPORT, call });
    }

    /// Works for one second. Now and then that does not suffice, but never twice in a row.
    pub(super) fn run(&mut self, now: Timestamp, random: &mut Random) -> Verdict {
        if self.wake_at.take_if(|at| *at <= self.clock.read(now).uptime).is_some() {
            self.send(Event::Tick);
        }
        if !self.lags {
            self.publish_volumes();
            self.log.extend(self.sequels.pop_front().map(|command| (None, command)));
        }

        self.lags = !self.lags && random.chance(1, 4);
        let steps = if self.lags { random.pick(0..20) } else { MAX_STEPS };
        let is_busy = (0..steps).all(|_| self.step(now, random));
        if is_busy && !self.lags { Err("the servers do not come to rest".to_owned()) } else { Ok(()) }
    }

    /// Has one of the parties that have something to do take a step; returns whether there was one.
    fn step(&mut self, now: Timestamp, random: &mut Random) -> bool {
        let queues =
            self.workers.iter().map(|(_, events)| events.len()).chain([self.events.len(), self.log.len()]);
        let Some((party, _)) = random.choose(queues.enumerate().filter(|(_, queued)| *queued > 0)) else {
            return false;
        };

        let clocks = self.clock.read(now);
        if let Some((worker, events)) = self.workers.get_mut(party) {
            let actions = events.pop_front().map(|event| worker.handle(clocks.date, event));
            actions.into_iter().flatten().for_each(|action| self.work(clocks.date, party, action));
        } else if party == WORKERS {
            let actions = self.events.pop_front().map(|event| self.server.handle(clocks, event));
            actions.into_iter().flatten().for_each(|action| self.act(now, action));
        } else {
            self.commit_next(now);
        }
        true
    }

    fn commit_next(&mut self, now: Timestamp) {
        let Some((proposal, command)) = self.log.pop_front() else { return };
        let (before, entry) = (Arc::clone(&self.state), Entry::new(self.clock.read(now).date, command));
        let applied = Arc::new(Arc::make_mut(&mut self.state).apply(before.index - before.base + 1, &entry));

        let after = Arc::clone(&self.state);
        self.send(if after.restored == before.restored {
            Event::Applied { snapshot: Arc::clone(&after), applied: vec![Arc::clone(&applied)] }
        } else {
            Event::Replaced(self.start())
        });
        if let Some(id) = proposal {
            self.send(Event::Proposed { id, outcome: ProposalOutcome::of(Some(&applied), &after) });
        }
        self.commits.push(Commit { at: now, before, after, command: entry.command, applied });
    }

    fn start(&self) -> Start {
        let seed = model::EvalId::derive(&[self.term.into(), self.state.index.into()]).0;
        Start { snapshot: Arc::clone(&self.state), seed }
    }

    fn act(&mut self, now: Timestamp, action: Action) {
        match action {
            Action::CatchUp { term, .. } => {
                while !self.log.is_empty() {
                    self.commit_next(now);
                }
                self.send(Event::CaughtUp { term, start: self.start() });
            }
            Action::Leads { .. } => {}
            Action::Propose(proposals) => {
                self.log.extend(
                    proposals.into_iter().map(|proposal| (Some(proposal.id), proposal.entry.command)),
                );
            }
            Action::AnswerDequeue { call, result } => {
                self.tell(call, result.map_or(WorkerEvent::DequeueFailed, WorkerEvent::Delivered));
            }
            Action::AnswerPlan { call, result } => self.tell(call, WorkerEvent::Answered(result)),
            Action::Answer { call, result } => self.dropped_reports |= call == REPORT && result.is_err(),
            Action::WakeAt(at) => self.wake_at = Some(at),
        }
    }

    fn tell(&mut self, worker: CallId, event: WorkerEvent) {
        self.workers[worker.0 as usize].1.push_back(event);
    }

    fn work(&mut self, now: Timestamp, worker: usize, action: WorkerAction) {
        let id = CallId(worker as u64);
        let call = match action {
            WorkerAction::AwaitIndex { .. } => return self.tell(id, WorkerEvent::CaughtUp),
            WorkerAction::WakeAt(_) => return self.tell(id, WorkerEvent::Start),
            WorkerAction::Schedule { eval } => {
                let event = self.schedule(now, eval);
                return self.tell(id, event);
            }
            WorkerAction::Dequeue => LeaderCall::Dequeue {
                kinds: JobKind::ALL.to_vec(),
                local: true,
                until: now + Nanos::from_mins(1),
            },
            WorkerAction::Submit { token, outcome } => LeaderCall::SubmitPlan { token, outcome },
            WorkerAction::Ack { eval, token } => LeaderCall::Ack { eval, token },
            WorkerAction::Nack { eval, token, panic } => LeaderCall::Nack { eval, token, panic },
        };
        self.send(Event::Call { id, call });
    }

    fn schedule(&mut self, now: Timestamp, eval: Arc<Eval>) -> WorkerEvent {
        match scheduler::schedule(&self.state, &eval, &scheduler::Options { now, ..Default::default() }) {
            Ok(outcome) => {
                self.decisions.push(Decision {
                    date: now,
                    state: Arc::clone(&self.state),
                    eval,
                    outcome: outcome.clone(),
                });
                WorkerEvent::Scheduled(Box::new(outcome))
            }
            Err(error) => WorkerEvent::NotScheduled(error),
        }
    }

    /// Takes the next step for each CSI volume, with a plugin that always succeeds.
    fn publish_volumes(&mut self) {
        let state = Arc::clone(&self.state);
        for volume in state.csi().volumes() {
            for (node, step) in control::csi::steps(&state, volume) {
                let publication = match step {
                    CsiStep::Record(record) => Some(record),
                    CsiStep::Publish(record) => {
                        Some(CsiPublication { phase: PublicationPhase::Published, ..record })
                    }
                    CsiStep::Unpublish(_) => None,
                };
                let (volume, publication) = (volume.key(), publication.map(Arc::new));
                self.propose(Command::Csi(CsiCommand::SetPublication { volume, node, publication }));
            }
        }
    }
}
