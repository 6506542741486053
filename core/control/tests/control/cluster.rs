//! A leader with workers on a log that is a vector: every proposal is committed at once, in order.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use control::heartbeat::HeartbeatOptions;
use control::{
    Action, CallId, Event, LeaderCall, Proposal, ProposalOutcome, Server, ServerOptions, Start, Worker,
    WorkerAction, WorkerEvent,
};
use model::{Alloc, JobKey, JobKind, Nanos, Now, Timestamp, splitmix};
use scheduler::{Options, schedule};
use state::{Change, Command, Entry, Snapshot, State, codec};

/// Steps of one [`Cluster::run`]; more mean that something goes round in circles.
const MAX_STEPS: usize = 100_000;

/// An event, with the machine that handles it.
enum Step {
    Server(Event),
    Worker(usize, WorkerEvent),
}

/// The outcome of proposals.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Consensus {
    /// They are committed at once.
    Commits,
    /// They are lost at once.
    Loses,
    /// They wait until [`Cluster::release`].
    Holds,
}

/// Whether a majority answers the leader.
#[derive(Clone, Copy)]
pub(crate) enum Majority {
    Answers,
    SilentSince(Timestamp),
}

/// Plans that were answered.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Plans {
    pub(crate) answered: u32,
    /// Those of which something was rejected.
    pub(crate) rejected: u32,
    /// Placements that went to a runner-up.
    pub(crate) repaired: u32,
}

pub(crate) struct Cluster {
    pub(crate) server: Server,
    pub(crate) state: Snapshot,
    pub(crate) now: Timestamp,
    /// Results of ack, nack and report by call.
    pub(crate) answers: BTreeMap<u64, bool>,
    /// Workers that take an evaluation and never answer.
    pub(crate) lazy: bool,
    /// Whether the end of a proposal is known before its effect is seen.
    pub(crate) committed_first: bool,
    pub(crate) consensus: Consensus,
    /// The server's contact with a majority; none if it is not told.
    pub(crate) majority: Option<Majority>,
    /// Bytes of the largest entry so far; none unless that is asked for.
    pub(crate) largest_entry: Option<usize>,
    /// Proposals that were made.
    pub(crate) proposed: u32,
    /// The outcomes of the plans of all workers.
    pub(crate) plans: Plans,
    /// A job at which the scheduler panics.
    pub(crate) poison: String,
    /// Unless 0: workers are as quick or slow as chance has it, which follows from this number.
    pub(crate) chance: u64,
    /// Commands from other sources that the region commits meanwhile, at random moments.
    pub(crate) meanwhile: VecDeque<Command>,
    /// Whether the whole state is checked whenever the cluster is at rest, which takes long in a large one.
    pub(crate) checks_state: bool,
    /// The allocations that were placed, in that order.
    pub(crate) placed: Vec<Arc<Alloc>>,
    workers: Vec<Worker>,
    held: Vec<Proposal>,
    steps: VecDeque<Step>,
    wake_at: Option<Timestamp>,
    /// The sum of the jumps of its date.
    jumped: Nanos,
    term: u64,
    next_call: u64,
}

/// Returns options under which no client counts as silent, however much time passes.
pub(crate) fn without_heartbeats() -> ServerOptions {
    let forever = Nanos::from_mins(1_000_000);
    let heartbeat = HeartbeatOptions {
        notice_after: forever,
        grace: forever,
        failover: forever,
        ..HeartbeatOptions::default()
    };
    ServerOptions { heartbeat, ..ServerOptions::default() }
}

impl Cluster {
    pub(crate) fn new(workers: usize) -> Self {
        Self::with_options(workers, ServerOptions::default())
    }

    pub(crate) fn with_options(workers: usize, options: ServerOptions) -> Self {
        Self::on(State::new(), workers, options)
    }

    /// A cluster that begins with a state.
    pub(crate) fn on(state: State, workers: usize, options: ServerOptions) -> Self {
        let mut cluster = Self {
            server: Server::new(options),
            jumped: Nanos::ZERO,
            state: Arc::new(state),
            now: Timestamp(1_000_000_000_000_000_000),
            answers: BTreeMap::new(),
            lazy: false,
            committed_first: false,
            consensus: Consensus::Commits,
            majority: None,
            held: Vec::new(),
            largest_entry: None,
            proposed: 0,
            plans: Plans::default(),
            poison: String::new(),
            chance: 0,
            meanwhile: VecDeque::new(),
            checks_state: true,
            placed: Vec::new(),
            workers: (0..workers).map(|_| Worker::default()).collect(),
            steps: VecDeque::new(),
            wake_at: None,
            term: 0,
            next_call: 1_000,
        };
        cluster.start();
        cluster
    }

    fn start(&mut self) {
        self.elect();
        for worker in 0..self.workers.len() {
            self.steps.push_back(Step::Worker(worker, WorkerEvent::Start));
        }
        self.run();
    }

    /// Makes the server the leader, in a new term.
    pub(crate) fn elect(&mut self) {
        self.term += 1;
        self.steps.push_back(Step::Server(Event::Watched { term: self.term, leading: true }));
    }

    /// Another server leads from now on.
    pub(crate) fn depose(&mut self) {
        self.term += 1;
        self.send(Event::Watched { term: self.term, leading: false });
    }

    /// Puts a new server in the leader's place, whose date differs by `skew`.
    pub(crate) fn fail_over(&mut self, skew: Nanos) {
        (self.server, self.now, self.wake_at) =
            (Server::new(ServerOptions::default()), self.now + skew, None);
        self.workers.fill_with(Worker::default);
        self.start();
    }

    /// Sends an event and carries out what follows.
    pub(crate) fn send(&mut self, event: Event) {
        self.steps.push_back(Step::Server(event));
        self.run();
    }

    pub(crate) fn call(&mut self) -> CallId {
        self.next_call += 1;
        CallId(self.next_call)
    }

    /// Commits a command as the API would.
    pub(crate) fn commit(&mut self, command: Command) {
        let (_, applied) = self.apply(&Entry::new(self.now, command));
        self.steps.push_back(applied);
        self.run();
    }

    /// Sets the date, while no time passes.
    pub(crate) fn jump(&mut self, by: Nanos) {
        (self.now, self.jumped) = (self.now + by, Nanos(self.jumped.0 + by.0));
        self.send(Event::Tick);
    }

    fn clocks(&self) -> Now {
        Now { date: self.now, ..Now::steady(self.now - self.jumped) }
    }

    /// Lets time pass, stopping whenever the server asks for it.
    pub(crate) fn pass(&mut self, span: Nanos) {
        let until = self.now + span;
        while let Some(at) = self.wake_at.filter(|at| *at <= until) {
            self.wake_at = None;
            self.now = self.now.max(at);
            if let Some(majority) = self.majority {
                let age = match majority {
                    Majority::Answers => Nanos::from_millis(100),
                    Majority::SilentSince(since) => self.now.since(since),
                };
                self.steps.push_back(Step::Server(Event::MajorityContact { age: Some(age) }));
            }
            self.send(Event::Tick);
        }
        self.now = until;
    }

    /// Allocations of a job by client status and node, and evaluations by status.
    pub(crate) fn show(&self, job: &str) -> String {
        let key = JobKey::new("default", job);
        let mut counts: BTreeMap<String, u32> = BTreeMap::new();
        for alloc in self.state.allocs_of_job(&key) {
            let text = format!("{} {}/{}", alloc.node_name, alloc.desired, alloc.client);
            *counts.entry(text).or_default() += 1;
        }
        for eval in self.state.evals_of_job(&key) {
            *counts.entry(format!("eval {} {}", eval.trigger, eval.status)).or_default() += 1;
        }
        counts.into_iter().map(|(text, count)| format!("{count} × {text}\n")).collect()
    }

    fn apply(&mut self, entry: &Entry) -> (ProposalOutcome, Step) {
        let mut state = State::clone(&self.state);
        let applied = state.apply(state.index + 1, entry);
        for change in &applied.changes {
            if let Change::Alloc { alloc, .. } = change
                && alloc.create_index == state.index
            {
                self.placed.push(Arc::clone(alloc));
            }
        }
        self.state = Arc::new(state);
        let outcome = ProposalOutcome::of(Some(&applied), &self.state);
        let event = Event::Applied { snapshot: Arc::clone(&self.state), applied: vec![Arc::new(applied)] };
        (outcome, Step::Server(event))
    }

    /// The next step. Whatever the server is told comes in order.
    fn next_step(&mut self) -> Option<Step> {
        if self.chance == 0 {
            return self.steps.pop_front();
        }
        self.chance = splitmix(self.chance);
        if (self.steps.is_empty() || self.chance.is_multiple_of(8))
            && let Some(command) = self.meanwhile.pop_front()
        {
            let (_, applied) = self.apply(&Entry::new(self.now, command));
            self.steps.push_back(applied);
        }
        let at = usize::try_from(self.chance >> 32).ok()?.checked_rem(self.steps.len())?;
        let first = self.steps.iter().position(|step| matches!(step, Step::Server(_)));
        let told = matches!(self.steps.get(at), Some(Step::Server(_)));
        self.steps.remove(if told { first? } else { at })
    }

    /// Carries out what is to be done until nothing is left.
    pub(crate) fn run(&mut self) {
        for _ in 0..MAX_STEPS {
            match self.next_step() {
                None if !self.checks_state => return,
                None => {
                    assert_eq!(self.state.check().0, Vec::<String>::new());
                    assert_eq!(self.state.over_committed(), []);
                    return;
                }
                Some(Step::Server(event)) => {
                    for action in self.server.handle(self.clocks(), event) {
                        self.act(action);
                    }
                }
                Some(Step::Worker(worker, event)) => {
                    for action in self.workers[worker].handle(self.now, event) {
                        self.work(worker, action);
                    }
                }
            }
        }
        panic!("the cluster does not come to rest");
    }

    fn agree(&mut self, Proposal { id, entry }: &Proposal) {
        let (outcome, applied) = self.apply(entry);
        let committed = Step::Server(Event::Proposed { id: *id, outcome });
        if self.committed_first {
            self.steps.extend([committed, applied]);
        } else {
            self.steps.extend([applied, committed]);
        }
    }

    /// Commits what was held back, and from now on everything at once.
    pub(crate) fn release(&mut self) {
        self.consensus = Consensus::Commits;
        for proposal in std::mem::take(&mut self.held) {
            self.agree(&proposal);
        }
        self.run();
    }

    fn act(&mut self, action: Action) {
        match action {
            Action::CatchUp { term, .. } => {
                let start = Start { snapshot: Arc::clone(&self.state), seed: u128::from(term) };
                self.steps.push_front(Step::Server(Event::CaughtUp { term, start }));
            }
            Action::Leads { .. } => {}
            Action::Propose(proposals) => {
                for proposal in proposals {
                    self.propose(proposal);
                }
            }
            Action::AnswerDequeue { call, result } => {
                let event = result.map_or(WorkerEvent::DequeueFailed, WorkerEvent::Delivered);
                let taken = matches!(event, WorkerEvent::Delivered(Some(_)));
                let worker = usize::try_from(call.0).expect("valid in a test");
                if !(taken && self.lazy) {
                    self.steps.push_back(Step::Worker(worker, event));
                } else {
                    self.steps.push_back(Step::Worker(worker, WorkerEvent::Start));
                }
            }
            Action::AnswerPlan { call, result } => {
                let worker = usize::try_from(call.0).expect("valid in a test");
                if let Ok(result) = &result {
                    self.plans.answered += 1;
                    self.plans.rejected += u32::from(result.refresh_index > 0);
                    self.plans.repaired += result.repaired;
                }
                self.steps.push_back(Step::Worker(worker, WorkerEvent::Answered(result)));
            }
            Action::Answer { call, result } => {
                self.answers.insert(call.0, result.is_ok());
            }
            Action::WakeAt(at) => self.wake_at = Some(self.clocks().date_at(at)),
        }
    }

    fn propose(&mut self, proposal: Proposal) {
        self.proposed += 1;
        if let Some(largest) = &mut self.largest_entry {
            let bytes = codec::encode(&proposal.entry).expect("it can be encoded").len();
            *largest = (*largest).max(bytes);
        }
        match self.consensus {
            Consensus::Commits => self.agree(&proposal),
            Consensus::Loses => {
                self.steps.push_back(Step::Server(Event::Proposed {
                    id: proposal.id,
                    outcome: ProposalOutcome::Lost,
                }));
            }
            Consensus::Holds => self.held.push(proposal),
        }
    }

    fn work(&mut self, worker: usize, action: WorkerAction) {
        let call = CallId(worker as u64);
        let step = match action {
            WorkerAction::Dequeue => {
                let until = self.now + Nanos::from_mins(60 * 24 * 365);
                Step::Server(Event::Call {
                    id: call,
                    call: LeaderCall::Dequeue { kinds: JobKind::ALL.to_vec(), local: true, until },
                })
            }
            WorkerAction::AwaitIndex { index, .. } => {
                assert!(index <= self.state.index, "what a worker waits for is committed");
                Step::Worker(worker, WorkerEvent::CaughtUp)
            }
            WorkerAction::Schedule { eval } => {
                let options = Options { now: self.now, ..Options::default() };
                let event = match schedule(&self.state, &eval, &options) {
                    _ if *eval.job.id == *self.poison => WorkerEvent::Panicked("a planted panic".into()),
                    Ok(outcome) => WorkerEvent::Scheduled(Box::new(outcome)),
                    Err(error) => WorkerEvent::NotScheduled(error),
                };
                Step::Worker(worker, event)
            }
            WorkerAction::Submit { token, outcome } => {
                Step::Server(Event::Call { id: call, call: LeaderCall::SubmitPlan { token, outcome } })
            }
            WorkerAction::Ack { eval, token } => {
                Step::Server(Event::Call { id: call, call: LeaderCall::Ack { eval, token } })
            }
            WorkerAction::Nack { eval, token, panic } => {
                Step::Server(Event::Call { id: call, call: LeaderCall::Nack { eval, token, panic } })
            }
            // The wait after an error: the next leader is elected by then.
            WorkerAction::WakeAt(_) => Step::Worker(worker, WorkerEvent::Start),
        };
        self.steps.push_back(step);
    }
}
