//! The control loop: events in, the machine decides, actions out.
//!
//! One task owns [`control::Server`]. What others want of it comes through a bounded queue; proposals run as
//! tasks of their own, so that the loop never waits for the disk, and reach consensus in turn. There are as many of
//! these as the machine has proposals open, and they end with the loop.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use control::accounting::Account;
use control::notice::notices;
use control::{
    Action, CallError, CallId, Delivery, Event, LeaderCall, PlanError, Proposal, ProposalOutcome,
    ServerStats, Start,
};
use futures::{FutureExt as _, StreamExt as _};
use model::{Name, Nanos, NodeId, PlanResult, Uptime};
use raft::{Consensus, Encoded, Leadership, Sequencer, Turn};
use rayon::iter::{IntoParallelIterator as _, ParallelIterator as _};
use state::{Applied, Command, News, Snapshot, codec};
use telemetry::metrics;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::clients::Clients;
use crate::event_log::EventLog;
use crate::levels::Levels;
use crate::seed::{clocks, random};
use crate::store::Store;
use crate::watchers::Watchers;

/// Inputs that may wait for the loop.
const QUEUE: usize = 16_384;

/// Reports of its own tasks that may wait for the loop; a task waits with a further one.
const REPORTS: usize = 1_024;

/// Changes from which on readers are answered before the loop goes through them, which takes milliseconds.
const MANY_CHANGES: usize = 256;

/// A request to the machine.
pub(crate) enum Input {
    Call(LeaderCall, Waiting),
    Pings(Vec<NodeId>),
    Leaving { node: NodeId, back_in: Nanos },
    ForceGc,
    ClocksCompared { is_outvoted: bool },
    Stats(oneshot::Sender<ServerStats>),
    Accounts(oneshot::Sender<Vec<(Name, Account)>>),
}

pub(crate) type DequeueResult = Result<Option<Delivery>, CallError>;

/// A result from a task that the loop started.
enum Report {
    /// The outcome of a proposal.
    Proposed { id: u64, outcome: ProposalOutcome },
    /// Everything that was committed before a term is applied here; none when that could not be found out.
    CaughtUp(Option<u64>),
}

/// A caller that waits for its answer.
pub(crate) enum Waiting {
    Dequeue(oneshot::Sender<DequeueResult>),
    Plan(oneshot::Sender<Result<PlanResult, PlanError>>),
    Plain(oneshot::Sender<Result<(), CallError>>),
}

/// The handle for sending inputs to the loop.
#[derive(Clone)]
pub(crate) struct Inputs(mpsc::Sender<Input>);

impl Inputs {
    /// Hands an input over; false when the loop has ended.
    pub(crate) async fn send(&self, input: Input) -> bool {
        self.0.send(input).await.is_ok()
    }
}

/// The loop, before it runs.
pub(crate) struct Shell {
    pub(crate) consensus: Consensus,
    pub(crate) store: Arc<Store>,
    pub(crate) clients: Arc<Clients>,
    pub(crate) events: Arc<EventLog>,
    pub(crate) watchers: Arc<Watchers>,
    pub(crate) levels: Levels,
    pub(crate) leading: watch::Sender<bool>,
}

impl Shell {
    /// The queue of the loop, and what [`Shell::run`] reads them from.
    pub(crate) fn queue() -> (Inputs, mpsc::Receiver<Input>) {
        let (sender, receiver) = mpsc::channel(QUEUE);
        (Inputs(sender), receiver)
    }

    /// Runs until consensus stops or nobody can reach the loop any more.
    pub(crate) async fn run(self, machine: control::Server, mut inputs: mpsc::Receiver<Input>) {
        let (reports, mut reported) = mpsc::channel(REPORTS);
        let leadership = self.consensus.leadership();
        let mut all_know = self.levels.watch();
        let mut running = Running {
            machine,
            calls: BTreeMap::new(),
            next_call: 0,
            wake_at: None,
            reports,
            tasks: JoinSet::new(),
            sequencer: Sequencer::default(),
            told: self.store.snapshot(),
            shell: self,
        };
        running.led(leadership.current());
        // Both outlive a turn of the loop: made anew for each event, they would lock consensus and the timers each time.
        let mut changes = pin!(futures::stream::unfold(leadership, |mut leadership| async move {
            let change = leadership.changed().await;
            Some((change, leadership))
        }));
        let mut timer = pin!(tokio::time::sleep(Duration::ZERO));
        loop {
            let wake_at = running.wake_at;
            if let Some(at) = wake_at.filter(|at| *at != timer.deadline()) {
                timer.as_mut().reset(at);
            }
            tokio::select! {
                input = inputs.recv() => match input {
                    Some(input) => running.take(input),
                    None => return,
                },
                Some(change) = changes.next() => match change {
                    Ok(change) => running.led(change),
                    Err(fatal) => {
                        tracing::error!(%fatal, "consensus has stopped");
                        return;
                    }
                },
                news = running.shell.store.news() => {
                    let snapshot = running.wake_readers(&news);
                    if has_many_changes(&news) {
                        // The reader that was woken last waits for this thread: tokio lets no other one take it.
                        tokio::task::yield_now().await;
                    }
                    running.follow(snapshot, news);
                }
                Ok(()) = all_know.changed() => {
                    let level = *all_know.borrow_and_update();
                    running.handle(Event::AllKnow { level });
                }
                Some(report) = reported.recv() => running.report(report),
                () = timer.as_mut(), if wake_at.is_some() => {
                    running.wake_at = None;
                    running.check_majority();
                    running.handle(Event::Tick);
                }
            }
        }
    }
}

struct Running {
    machine: control::Server,
    calls: BTreeMap<CallId, Waiting>,
    next_call: u64,
    wake_at: Option<Instant>,
    reports: mpsc::Sender<Report>,
    /// Proposals in flight, as many as the machine has open, and the preparation of a term.
    tasks: JoinSet<()>,
    /// Keeps the proposals in order on their way to consensus.
    sequencer: Sequencer,
    /// The state up to which the log says what operators should know.
    told: Snapshot,
    shell: Shell,
}

impl Running {
    fn handle(&mut self, event: Event) {
        let (now, start) = (clocks(), std::time::Instant::now());
        let actions = self.machine.handle(now, event);
        if actions.iter().any(|action| matches!(action, Action::Propose(run) if has_plans(run))) {
            metrics::time("nomad.nomad.plan.evaluate", start);
        }
        for action in actions {
            self.act(now.uptime, action);
        }
    }

    fn act(&mut self, now: Uptime, action: Action) {
        match action {
            Action::Propose(run) => self.propose(run),
            Action::CatchUp { term, pause } => {
                let (consensus, reports) = (self.shell.consensus.clone(), self.reports.clone());
                self.tasks.spawn(async move { catch_up(&consensus, &reports, term, pause).await }.boxed());
            }
            Action::Leads { term, leads } => self.announce(term, leads),
            Action::AnswerDequeue { call, result } => {
                if let Some(Waiting::Dequeue(answer)) = self.calls.remove(&call) {
                    self.answer_dequeue(answer, result);
                }
            }
            Action::AnswerPlan { call, result } => {
                for (node, count) in result.iter().flat_map(|result| &result.rejected) {
                    let series = metrics::Series::new("nomad.nomad.plan.node_rejected")
                        .with("node_id", node.to_string());
                    metrics::count_of(series, *count);
                }
                if let Some(Waiting::Plan(answer)) = self.calls.remove(&call) {
                    // A caller that went away needs no answer.
                    let _ = answer.send(result);
                }
            }
            Action::Answer { call, result } => {
                if let Some(Waiting::Plain(answer)) = self.calls.remove(&call) {
                    let _ = answer.send(result);
                }
            }
            Action::WakeAt(at) => {
                let wait = Duration::from_nanos(at.since(now).0.max(0).unsigned_abs());
                // The machine asks for what is due after every event. Moving the timer each time would keep it from firing.
                let is_due = at <= now + Nanos(1);
                let set = self.wake_at.filter(|set| is_due && *set <= Instant::now());
                self.wake_at = set.or(Some(Instant::now() + wait));
            }
        }
    }

    /// Gives an evaluation back at once when its worker went away while it waited.
    fn answer_dequeue(&mut self, answer: oneshot::Sender<DequeueResult>, result: DequeueResult) {
        if let Err(Ok(Some(delivery))) = answer.send(result) {
            self.next_call += 1;
            let call = LeaderCall::Nack { eval: delivery.eval.id, token: delivery.token, panic: None };
            self.handle(Event::Call { id: CallId(self.next_call), call });
        }
    }

    fn take(&mut self, input: Input) {
        // Who else has a claim to what a plan takes is known only with the state that the worker has seen.
        if matches!(input, Input::Call(LeaderCall::SubmitPlan { .. } | LeaderCall::Ack { .. }, _))
            && let Some(news) = self.shell.store.take_news()
        {
            let snapshot = self.wake_readers(&news);
            self.follow(snapshot, news);
        }
        let event = match input {
            Input::Call(call, waiting) => {
                self.next_call += 1;
                let id = CallId(self.next_call);
                self.calls.insert(id, waiting);
                Event::Call { id, call }
            }
            Input::Pings(nodes) => Event::Pings(nodes),
            Input::Leaving { node, back_in } => Event::Leaving { node, back_in },
            Input::Accounts(answer) => {
                let _ = answer.send(self.machine.accounts(clocks().date));
                return;
            }
            Input::Stats(answer) => {
                // Whoever asked may be gone.
                let _ = answer.send(self.machine.stats());
                return;
            }
            Input::ForceGc => Event::ForceGc,
            Input::ClocksCompared { is_outvoted } => Event::ClocksCompared { is_outvoted },
        };
        self.handle(event);
    }

    fn check_majority(&mut self) {
        let age = self.shell.consensus.status().majority_contact().map(Nanos::from);
        self.handle(Event::MajorityContact { age });
    }

    fn led(&mut self, change: Leadership) {
        if let Some(leader) = change.leader.as_ref().filter(|_| !change.leading) {
            tracing::info!(term = change.term, "server {} leads", leader.info.name);
        }
        self.handle(Event::Watched { term: change.term, leading: change.leading });
    }

    /// Builds the initial state of the leader's machines.
    fn start(&self) -> Start {
        Start { snapshot: self.shell.store.snapshot(), seed: random() }
    }

    fn announce(&mut self, term: u64, leads: bool) {
        self.shell.leading.send_replace(leads);
        if leads {
            tracing::info!(term, "this server leads");
            let consensus = self.shell.consensus.clone();
            self.tasks.spawn(async move { consensus.finish_change(term).await }.boxed());
        } else {
            tracing::info!(term, "this server does not lead any more");
        }
    }

    /// Wakes who waits for what was applied; returns a state that has all of it.
    fn wake_readers(&self, news: &News) -> Snapshot {
        let snapshot = self.shell.store.snapshot();
        self.shell.events.record(&snapshot, news);
        self.shell.watchers.notify(&snapshot, news);
        snapshot
    }

    /// Tells clients, operators and the machine what was applied.
    fn follow(&mut self, snapshot: Snapshot, news: News) {
        self.shell.clients.notify(&snapshot, &news);
        self.tell_operators(&snapshot, &news);
        self.handle(if news.incomplete {
            Event::Replaced(self.start())
        } else {
            Event::Applied { snapshot, applied: news.applied }
        });
    }

    /// Writes to the log what operators should know; the leader does, so that it is there once.
    fn tell_operators(&mut self, snapshot: &Snapshot, news: &News) {
        let before = std::mem::replace(&mut self.told, Arc::clone(snapshot));
        if !*self.shell.leading.borrow() || news.incomplete {
            return;
        }
        for notice in notices(&before, snapshot, &news.applied) {
            if notice.needs_attention {
                tracing::warn!("{}", notice.text);
            } else {
                tracing::info!("{}", notice.text);
            }
        }
    }

    fn report(&mut self, report: Report) {
        while self.tasks.try_join_next().is_some() {}
        match report {
            Report::Proposed { id, outcome } => self.handle(Event::Proposed { id, outcome }),
            Report::CaughtUp(Some(term)) => self.handle(Event::CaughtUp { term, start: self.start() }),
            Report::CaughtUp(None) => self.handle(Event::NotCaughtUp),
        }
    }

    /// Proposes a run beside the loop, in its order and after all runs before.
    fn propose(&mut self, run: Vec<Proposal>) {
        let (consensus, store, reports) =
            (self.shell.consensus.clone(), Arc::clone(&self.shell.store), self.reports.clone());
        let levels = self.shell.levels.clone();
        let turn = self.sequencer.take();
        let commit = async move {
            let ids: Vec<u64> = run.iter().map(|proposal| proposal.id).collect();
            let applied = propose(&consensus, &levels, turn, run).await;
            for (id, applied) in ids.into_iter().zip(applied) {
                let outcome = ProposalOutcome::of(applied.as_deref(), &store.snapshot());
                // The loop ends with the server; nobody waits then.
                let _ = reports.send(Report::Proposed { id, outcome }).await;
            }
        };
        self.tasks.spawn(commit.boxed());
    }
}

fn has_many_changes(news: &News) -> bool {
    news.applied.iter().map(|applied| applied.changes.len()).sum::<usize>() >= MANY_CHANGES
}

fn has_plans(run: &[Proposal]) -> bool {
    run.iter().any(|one| matches!(one.entry.command, Command::ApplyPlans(_)))
}

/// Has the region agree on entries and returns what each did; none where that is not known.
async fn propose(
    consensus: &Consensus,
    levels: &Levels,
    turn: Turn,
    run: Vec<Proposal>,
) -> Vec<Option<Arc<Applied>>> {
    let has_plans = has_plans(&run);
    let mut encoded = encode(run).await;
    for one in &mut encoded {
        let level = one.as_ref().map_or(0, |one| codec::level_of(&one.bytes));
        if let Err(error) = levels.permit(level).await {
            tracing::warn!(%error, "a change has to wait");
            *one = None;
        }
    }
    let taken: Vec<bool> = encoded.iter().map(Option::is_some).collect();
    let commands: Vec<Encoded> = encoded.into_iter().flatten().collect();
    let (start, count) = (std::time::Instant::now(), u32::try_from(commands.len()).unwrap_or(u32::MAX));
    let committed = turn.hand_over(consensus.propose_many(commands)).await;
    metrics::count("nomad.raft.apply", count);
    metrics::time("nomad.raft.commitTime", start);
    if has_plans {
        metrics::time("nomad.nomad.plan.apply", start);
    }
    let mut committed = committed
        .inspect_err(|error| tracing::warn!(%error, "proposals of the control loop failed"))
        .unwrap_or_default()
        .into_iter();
    let applied = taken.into_iter().map(|taken| {
        let committed = taken.then(|| committed.next()).flatten()?;
        let committed = committed
            .inspect_err(|error| tracing::warn!(%error, "a proposal of the control loop failed"))
            .ok()?;
        committed.reply.get::<Applied>()
    });
    applied.collect()
}

/// Encodes entries; none where that is not possible.
async fn encode(run: Vec<Proposal>) -> Vec<Option<Encoded>> {
    let one = |Proposal { id, entry }| {
        let bytes = codec::encode(&entry)
            .inspect_err(|error| tracing::error!(id, %error, "a proposal cannot be encoded"))
            .ok()?;
        Some(Encoded::with_decoded(bytes, Arc::new(entry)))
    };
    if run.len() == 1 {
        return run.into_iter().map(one).collect();
    }
    // The pieces of a large plan: half a megabyte each.
    let (answer, encoded) = oneshot::channel();
    rayon::spawn(move || {
        // Whoever asked waits unless the server stops.
        let _ = answer.send(run.into_par_iter().map(one).collect());
    });
    encoded.await.unwrap_or_default()
}

/// Waits until everything that was committed before this term is applied here.
async fn catch_up(consensus: &Consensus, reports: &mpsc::Sender<Report>, term: u64, pause: Nanos) {
    tokio::time::sleep(pause.to_duration()).await;
    let caught_up = consensus.barrier(raft::Barrier::Lease).await.is_ok().then_some(term);
    // The loop ends with the server; nobody waits then.
    let _ = reports.send(Report::CaughtUp(caught_up)).await;
}
