//! The control loop of a server: interprets [`control::Server`] on virtual time.
//!
//! Limits: as thin as the shell of `net/server`; proposals run beside the loop, in their order. News may be held back for
//! some milliseconds, so that they come before or after the outcome of their proposal.

use std::collections::BTreeMap;
use std::sync::Arc;

use control::request::{self, Dispatch, RequestError};
use control::{
    Action, CallId, EvalIds, Event, HeartbeatOptions, LeaderCall, PlanError, Proposal, ProposalOutcome,
    ServerOptions, Start,
};
use futures::StreamExt;
use futures::channel::oneshot;
use model::{Nanos, Now, Outcome, PlanResult, Timestamp};
use openraft::AsyncRuntime;
use openraft_rt_sim::SimRuntime;
use raft::{Barrier, Encoded, Leadership, ProposeError, Sequencer};
use state::apply::{PlanCommit, PlanGroup};
use state::{Applied, Change, Command, Entry, News, codec};

use super::call::{Ask, LeaderAnswer};
use super::crowd::is_queued;
use super::machine::ControlPlane;
use super::start::{calendar, clock, seed};
use crate::Plant;
use crate::invariants::grace_kept::GraceKept;
use crate::observed::command_hash;
use crate::subject::Boot;

/// The time for which news may be held back, in microseconds.
const LATE: std::ops::Range<u64> = 10..5_000;
/// One of so many news is missed where that is planted.
const MISSED: u64 = 30;
/// A new leader's wait for clients. With the default, leaders would change too often here to ever give a node up.
const FAILOVER: Nanos = Nanos::from_secs(15);

/// An input to the loop.
#[derive(Debug)]
pub(crate) enum Input {
    /// Somebody asks the leader.
    Ask {
        ask: Ask,
        local: bool,
        answer: oneshot::Sender<LeaderAnswer>,
    },
    /// Entries were applied, or a snapshot was restored.
    News(News),
    /// News that were held back are due.
    Release,
    Led(Leadership),
    /// Everything that was committed before a term is applied here; none when that could not be found out.
    CaughtUp(Option<u64>),
    /// The outcome of a proposal.
    Proposed {
        id: u64,
        outcome: ProposalOutcome,
    },
    /// A wake-up that was asked for; only the last one counts.
    Wake(u64),
}

/// The loop of one boot.
pub(super) struct Shell {
    boot: Boot<ControlPlane>,
    machine: control::Server,
    calls: BTreeMap<CallId, oneshot::Sender<LeaderAnswer>>,
    next_call: u64,
    wake: u64,
    sequencer: Sequencer,
    held: News,
    holding: bool,
    graces: GraceKept,
}

impl Shell {
    pub(super) fn new(boot: Boot<ControlPlane>) -> Self {
        Self {
            graces: GraceKept::new(heartbeat_options(), boot.site.stage.now()),
            boot,
            machine: control::Server::new(ServerOptions {
                heartbeat: heartbeat_options(),
                ..ServerOptions::default()
            }),
            calls: BTreeMap::new(),
            next_call: 0,
            wake: 0,
            sequencer: Sequencer::default(),
            held: News::default(),
            holding: false,
        }
    }

    /// Runs until the server is switched off.
    pub(super) async fn run(mut self) {
        let Some(mut inbox) = self.boot.machine.subject().inbox() else { return };
        drop(SimRuntime::spawn(follow(self.boot.clone())));
        while let Some(input) = inbox.next().await {
            self.boot.site.stage.awake(self.boot.server).await;
            if !self.boot.is_on() {
                return;
            }
            self.take(input);
        }
    }

    fn take(&mut self, input: Input) {
        match input {
            Input::Ask { ask, local, answer } => self.ask(ask, local, answer),
            Input::News(news) => self.news(news),
            Input::Release => self.release(),
            Input::Led(change) => {
                self.handle(Event::Watched { term: change.term, leading: change.leading });
            }
            Input::CaughtUp(Some(term)) => self.handle(Event::CaughtUp { term, start: self.start() }),
            Input::CaughtUp(None) => self.handle(Event::NotCaughtUp),
            Input::Proposed { id, outcome } => self.handle(Event::Proposed { id, outcome }),
            Input::Wake(number) if number == self.wake => self.tick(),
            Input::Wake(_) => {}
        }
    }

    fn tick(&mut self) {
        let age = if self.planted(Plant::AssumedMajority) {
            Some(Nanos::ZERO)
        } else {
            self.boot.consensus.status().majority_contact().map(Nanos::from)
        };
        self.handle(Event::MajorityContact { age });
        self.handle(Event::Tick);
    }

    fn planted(&self, plant: Plant) -> bool {
        self.boot.site.plant == plant
    }

    fn now(&self) -> Timestamp {
        clock(&self.boot.site.stage, self.boot.server)
    }

    fn handle(&mut self, event: Event) {
        let now = Now { date: self.now(), ..Now::steady(calendar(&self.boot.site.stage)) };
        for action in self.machine.handle(now, event) {
            self.act(now, action);
        }
    }

    fn act(&mut self, now: Now, action: Action) {
        match action {
            Action::Propose(run) => self.propose(run),
            Action::CatchUp { term, pause } => {
                drop(SimRuntime::spawn(catch_up(self.boot.clone(), term, pause)));
            }
            Action::Leads { term, leads } => {
                let index = self.boot.machine.subject().snapshot().index;
                let about = [self.boot.server as u64, term, index, u64::from(leads)];
                self.boot.site.stage.trace("leads", &about);
                self.graces = GraceKept::new(heartbeat_options(), self.boot.site.stage.now());
            }
            Action::AnswerDequeue { call, result } => {
                self.answer(call, result.map_or_else(LeaderAnswer::from, LeaderAnswer::Delivery));
            }
            Action::AnswerPlan { call, result } => self.answer(call, LeaderAnswer::Plan(result)),
            Action::Answer { call, result } => {
                self.answer(call, result.map_or_else(LeaderAnswer::from, |()| LeaderAnswer::Done));
            }
            Action::WakeAt(_) if self.planted(Plant::LostTimers) => {}
            Action::WakeAt(at) => {
                self.wake += 1;
                let (number, boot) = (self.wake, self.boot.clone());
                let wait = at.since(now.uptime).to_duration();
                drop(SimRuntime::spawn(async move {
                    SimRuntime::sleep(wait).await;
                    boot.machine.subject().tell(Input::Wake(number));
                }));
            }
        }
    }

    /// Answers a call; an evaluation whose worker went away meanwhile is given back at once.
    fn answer(&mut self, call: CallId, told: LeaderAnswer) {
        let Some(answer) = self.calls.remove(&call) else { return };
        if let Err(LeaderAnswer::Delivery(Some(delivery))) = answer.send(told) {
            self.next_call += 1;
            let call = LeaderCall::Nack { eval: delivery.eval.id, token: delivery.token, panic: None };
            self.handle(Event::Call { id: CallId(self.next_call), call });
        }
    }

    fn ask(&mut self, ask: Ask, local: bool, answer: oneshot::Sender<LeaderAnswer>) {
        if !self.machine.is_leader() {
            // The caller may have gone.
            let _ = answer.send(LeaderAnswer::NotLeader);
            return;
        }
        self.next_call += 1;
        let id = CallId(self.next_call);
        let call = match ask {
            Ask::Call(LeaderCall::Dequeue { kinds, until, .. }) => {
                LeaderCall::Dequeue { kinds, local, until }
            }
            Ask::Call(LeaderCall::SubmitPlan { outcome, .. }) if self.planted(Plant::TrustingApplier) => {
                return self.trust(*outcome, answer);
            }
            Ask::Call(call) => call,
            Ask::Ping(node) => {
                self.graces.pinged(self.boot.site.stage.now(), node);
                let _ = answer.send(LeaderAnswer::Done);
                if self.planted(Plant::DeafLeader) && node.0.is_multiple_of(2) {
                    return;
                }
                return self.handle(Event::Pings(vec![node]));
            }
            Ask::ForceGc => {
                let _ = answer.send(LeaderAnswer::Done);
                return self.handle(Event::ForceGc);
            }
            Ask::RegisterNode(node) => {
                let stage = &self.boot.site.stage;
                self.graces.registered(stage.now(), node.id, &stage.outages());
                return self.commit(Ask::RegisterNode(node), answer);
            }
            ask @ (Ask::RegisterJob(_)
            | Ask::DeregisterJob(_)
            | Ask::ScaleJob(_)
            | Ask::DispatchJob(_)
            | Ask::DrainNode(_)
            | Ask::Eligibility { .. }) => return self.commit(ask, answer),
        };
        self.calls.insert(id, answer);
        self.handle(Event::Call { id, call });
    }

    /// The planted bug: commits a plan as it was made, on whatever state that was.
    fn trust(&self, outcome: Outcome, answer: oneshot::Sender<LeaderAnswer>) {
        let Outcome { plan, eval, created } = outcome;
        let evals = std::iter::once(eval).chain(created).collect();
        let group = PlanGroup::on(&self.boot.machine.subject().snapshot(), vec![PlanCommit { plan, evals }]);
        let entry = Entry::new(self.now(), Command::ApplyPlans(group));
        let boot = self.boot.clone();
        drop(SimRuntime::spawn(async move {
            let told = match propose(&boot, entry).await {
                Ok((index, _, applied)) if applied.reply.is_ok() => {
                    LeaderAnswer::Plan(Ok(PlanResult { index, ..PlanResult::default() }))
                }
                Ok(_) | Err(_) => LeaderAnswer::Plan(Err(PlanError::NotCommitted)),
            };
            let _ = answer.send(told);
        }));
    }

    /// Turns a request into a command and commits it beside the loop.
    fn commit(&self, ask: Ask, answer: oneshot::Sender<LeaderAnswer>) {
        let now = self.now();
        let boot = self.boot.clone();
        let early =
            self.planted(Plant::EarlyAnswers) && matches!(ask, Ask::RegisterJob(_) | Ask::DeregisterJob(_));
        let command = match command(&boot, now, ask) {
            Ok(command) => command,
            Err(RequestError::Scale(_)) => {
                let _ = answer.send(LeaderAnswer::CountRefused);
                return;
            }
            Err(error) => {
                let _ = answer.send(LeaderAnswer::Refused(error.to_string()));
                return;
            }
        };
        let mut answer = Some(answer);
        if early {
            let _ = answer.take().map(|answer| answer.send(LeaderAnswer::Done));
        }
        drop(SimRuntime::spawn(async move {
            let told = match propose(&boot, Entry::new(now, command)).await {
                Ok((index, command, applied)) => match &applied.reply {
                    Ok(_) => LeaderAnswer::Committed { index, command },
                    Err(error) => LeaderAnswer::Refused(error.to_string()),
                },
                Err(told) => told,
            };
            let _ = answer.map(|answer| answer.send(told));
        }));
    }

    /// Builds the initial state of the leader's machines.
    fn start(&self) -> Start {
        let seed = if self.planted(Plant::RepeatedIds) { 7 } else { seed(&self.boot.site.stage) };
        Start { snapshot: self.boot.machine.subject().snapshot(), seed }
    }

    /// Proposes a run beside the loop, in its order and after all runs before.
    fn propose(&mut self, mut run: Vec<Proposal>) {
        if self.planted(Plant::LostReleases) {
            run.retain(|proposal| !matches!(proposal.entry.command, Command::ResolveDependencies(_)));
            if run.is_empty() {
                return;
            }
        }

        let stage = &self.boot.site.stage;
        for proposal in &run {
            if let Some(text) = self.graces.violation(stage.now(), &proposal.entry.command, &stage.outages())
            {
                stage.oracle().violation(text);
            }
        }

        let (boot, turn) = (self.boot.clone(), self.sequencer.take());
        drop(SimRuntime::spawn(async move {
            let (ids, commands): (Vec<u64>, Vec<Encoded>) =
                run.into_iter().map(|one| (one.id, encode(one.entry).expect("plans are split"))).unzip();
            let committed = turn.hand_over(boot.consensus.propose_many(commands)).await;
            let mut committed = committed.unwrap_or_default().into_iter();
            for id in ids {
                let applied = committed.next().and_then(|one| one.ok()?.reply.get::<Applied>());
                let outcome = ProposalOutcome::of(applied.as_deref(), &boot.machine.subject().snapshot());
                boot.machine.subject().tell(Input::Proposed { id, outcome });
            }
        }));
    }

    fn news(&mut self, news: News) {
        if self.planted(Plant::LostNews) && self.boot.site.stage.random(|random| random.chance(1, MISSED)) {
            return;
        }
        self.held.extend(news);
        if self.holding {
            return;
        }
        let stage = &self.boot.site.stage;
        if stage.random(|random| random.chance(3, 4)) {
            return self.release();
        }
        self.holding = true;
        let (late, boot) = (stage.random(|random| random.micros(LATE)), self.boot.clone());
        drop(SimRuntime::spawn(async move {
            SimRuntime::sleep(late).await;
            boot.machine.subject().tell(Input::Release);
        }));
    }

    fn release(&mut self) {
        self.holding = false;
        let (mut news, snapshot) = (std::mem::take(&mut self.held), self.boot.machine.subject().snapshot());
        self.boot.machine.subject().clients.tell(&snapshot, &news);
        self.boot.machine.subject().events().record(&snapshot, &news);
        let forgets =
            self.planted(Plant::LostWakes) && self.boot.site.stage.random(|random| random.chance(1, MISSED));
        if forgets {
            self.boot.machine.subject().watching.lose_wakes(&snapshot, &news);
        } else {
            self.boot.machine.subject().watching.tell(&snapshot, &news);
        }
        if self.planted(Plant::LostOpenings) {
            hide_ends_of_queued_jobs(&mut news);
        }
        self.handle(if news.incomplete {
            Event::Replaced(self.start())
        } else {
            Event::Applied { snapshot, applied: news.applied }
        });
    }
}

fn heartbeat_options() -> HeartbeatOptions {
    HeartbeatOptions { failover: FAILOVER, ..HeartbeatOptions::default() }
}

/// Tells the loop who leads.
async fn follow(boot: Boot<ControlPlane>) {
    let mut watch = boot.consensus.leadership();
    while let Ok(change) = watch.changed().await {
        boot.machine.subject().tell(Input::Led(change));
    }
}

/// Waits until everything that was committed before this term is applied here.
async fn catch_up(boot: Boot<ControlPlane>, term: u64, pause: Nanos) {
    SimRuntime::sleep(pause.to_duration()).await;
    let caught_up = boot.consensus.barrier(Barrier::Lease).await.is_ok().then_some(term);
    boot.machine.subject().tell(Input::CaughtUp(caught_up));
}

fn command(boot: &Boot<ControlPlane>, now: Timestamp, ask: Ask) -> Result<Command, RequestError> {
    let snapshot = boot.machine.subject().snapshot();
    let mut ids = EvalIds::new(seed(&boot.site.stage));
    match ask {
        Ask::RegisterNode(node) => request::register_node(&snapshot, now, &mut ids, *node),
        Ask::DrainNode(drain) => request::drain_node(&snapshot, now, &mut ids, &drain),
        Ask::Eligibility { node, eligible } => {
            request::set_eligibility(&snapshot, now, &mut ids, node, eligible)
        }
        Ask::RegisterJob(job) => request::register_job(&snapshot, now, *job),
        Ask::DeregisterJob(job) => request::deregister_job(&snapshot, now, *job),
        Ask::ScaleJob(job) => request::scale_job(&snapshot, now, *job),
        Ask::DispatchJob(job) => match request::dispatch_job(&snapshot, now, *job)? {
            Dispatch::New(_, command) => Ok(*command),
            Dispatch::Existing(_) => unreachable!("dispatches have no token"),
        },
        Ask::Call(_) | Ask::Ping(_) | Ask::ForceGc => {
            unreachable!("these are events of the machine, not commands")
        }
    }
}

fn encode(entry: Entry) -> Result<Encoded, codec::EncodeError> {
    let bytes = codec::encode(&entry)?;
    Ok(Encoded::with_decoded(bytes, Arc::new(entry)))
}

/// Has the group agree on an entry; returns its index, its hash and what it did.
async fn propose(boot: &Boot<ControlPlane>, entry: Entry) -> Result<(u64, u64, Arc<Applied>), LeaderAnswer> {
    let command = encode(entry).map_err(|error| LeaderAnswer::Refused(error.to_string()))?;
    let hash = command_hash(&command);
    boot.site.stage.oracle().sent(hash);
    let committed = boot.consensus.propose(command).await.map_err(|error| match error {
        ProposeError::NotLeader { .. } | ProposeError::Unavailable | ProposeError::Overloaded { .. } => {
            LeaderAnswer::NotLeader
        }
        ProposeError::Unknown | ProposeError::Fatal(_) => LeaderAnswer::Unknown,
        ProposeError::TooLarge { .. } => LeaderAnswer::Refused(error.to_string()),
    })?;
    let applied = committed.reply.get::<Applied>().ok_or(LeaderAnswer::Unknown)?;
    Ok((committed.index, hash, applied))
}

fn hide_ends_of_queued_jobs(news: &mut News) {
    let is_end =
        |change: &Change| matches!(change, Change::Alloc { alloc, by_client: true } if is_queued(&alloc.job));
    for applied in &mut news.applied {
        Arc::make_mut(applied).changes.retain(|change| !is_end(change));
    }
}
