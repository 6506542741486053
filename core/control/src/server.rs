//! The server: one event in, actions out. The production shell and the simulator are two thin interpreters of
//! its actions; anything with a branch in it belongs here.
//!
//! ```text
//!            Watched (leading), CaughtUp                         Watched (not leading, or another term)
//!  follower ───────────────────────────▶ leader (all machines) ────────────────▶ follower (every caller is answered)
//! ```
//!
//! When exactly is decided by the [`TermMachine`]. A follower answers every call with "not the leader"; its workers
//! dequeue from the leader.
//! Limits: those of the machines; calls that wait for an evaluation [`MAX_WAITERS`], reports of clients
//! [`MAX_QUEUED_UPDATES`].

use std::sync::Arc;

use model::{GcOptions, JobLimits, JumpDetector, Name, Nanos, NodeId, Now, PlanResult, Timestamp, Uptime};
use state::{Applied, Entry, FEATURE_LEVEL, Snapshot};

use crate::accounting::Account;
use crate::eval_broker::{BrokerOptions, Delivery, TokenError};
use crate::heartbeat::HeartbeatOptions;
use crate::leader::Leader;
use crate::leader_call::LeaderCall;
use crate::plan_queue::{CallId, PlanError};
use crate::term::{TermAction, TermEvent, TermMachine};

/// Calls that may wait for an evaluation at a time.
pub const MAX_WAITERS: usize = 4_096;
/// Reports of allocations that may wait to be proposed.
pub const MAX_QUEUED_UPDATES: usize = 131_072;

/// The server's settings that operators may change.
#[derive(Debug, Clone)]
pub struct ServerOptions {
    /// The options of the broker.
    pub broker: BrokerOptions,
    /// The options of the heartbeats.
    pub heartbeat: HeartbeatOptions,
    /// The time without an answer from a majority of the servers that counts as an outage.
    pub majority_timeout: Nanos,
    /// The options of the garbage collection.
    pub gc: GcOptions,
    /// The number of versions kept of each job while this server leads.
    pub tracked_versions: usize,
    /// Workers of other servers get evaluations when more than this many are ready.
    pub remote_threshold: usize,
    /// The feature level that every server of the group is known to know, until [`Event::AllKnow`] says more.
    pub known: u8,
    /// The IANA name of the time zone that `Local` means in a periodic job; empty means UTC.
    pub local_zone: Name,
}

impl Default for ServerOptions {
    fn default() -> Self {
        Self {
            broker: BrokerOptions::default(),
            heartbeat: HeartbeatOptions::default(),
            majority_timeout: Nanos::from_secs(2),
            gc: GcOptions::default(),
            tracked_versions: JobLimits::DEFAULT_TRACKED_VERSIONS,
            remote_threshold: 16,
            known: FEATURE_LEVEL,
            local_zone: Name::from(""),
        }
    }
}

/// An input to the server.
#[derive(Debug, Clone)]
pub enum Event {
    /// Consensus shows the term, and whether this server leads it.
    Watched {
        /// The term.
        term: u64,
        /// Whether this server leads it.
        leading: bool,
    },
    /// Everything that was committed before a term is applied here.
    CaughtUp {
        /// The term.
        term: u64,
        /// The state that has it.
        start: Start,
    },
    /// Whether it is could not be found out.
    NotCaughtUp,
    /// Another state took the place of the present one: what the machines know is void.
    Replaced(Start),
    /// Entries were carried out; `snapshot` is the state after the last of them, or a later one.
    Applied {
        /// The state.
        snapshot: Snapshot,
        /// The changes that the entries made, in order.
        applied: Vec<Arc<Applied>>,
    },
    /// The outcome of a proposal. May come before or after the `Applied` that has it.
    Proposed {
        /// The proposal.
        id: u64,
        /// Its outcome.
        outcome: ProposalOutcome,
    },
    /// Somebody calls the leader.
    Call {
        /// The call to answer.
        id: CallId,
        /// The call.
        call: LeaderCall,
    },
    /// The leader's last contact with a majority of the servers. Shells send it before each [`Event::Tick`].
    MajorityContact {
        /// The age of the newest message that a majority has answered; none if consensus does not know it.
        age: Option<Nanos>,
    },
    /// Nodes are alive.
    Pings(Vec<NodeId>),
    /// A node announces that it stops and when it will be back; zero means never.
    Leaving {
        /// The node.
        node: NodeId,
        /// The length of its absence.
        back_in: Nanos,
    },
    /// Every server of the group knows the commands of a feature level.
    AllKnow {
        /// The level.
        level: u8,
    },
    /// Somebody asks to forget everything that is terminal.
    ForceGc,
    /// This server has compared its clock with those of the others, as a leader does every few seconds.
    ClocksCompared {
        /// Whether half of all servers have another date.
        is_outvoted: bool,
    },
    /// Time has passed: the moment of the last [`Action::WakeAt`] is there.
    Tick,
}

/// The initial input of a leader's machines.
#[derive(Debug, Clone)]
pub struct Start {
    /// The newest state.
    pub snapshot: Snapshot,
    /// Random: ids and tokens follow from it.
    pub seed: u128,
}

/// The outcome of a proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProposalOutcome {
    /// It was committed and carried out.
    Done {
        /// At this index.
        index: u64,
        /// The time of the commit, by the region's clock.
        time: Timestamp,
    },
    /// It was committed, but could not be carried out and changed nothing.
    Refused {
        /// At this index.
        index: u64,
    },
    /// It was not committed as far as is known, and may still be.
    Lost,
}

impl ProposalOutcome {
    /// Returns the outcome of a proposal from `applied`, which is none if the result is unknown. `snapshot` includes
    /// the proposal.
    #[must_use]
    pub fn of(applied: Option<&Applied>, snapshot: &Snapshot) -> Self {
        match applied {
            Some(Applied { index, reply: Ok(_), .. }) => Self::Done { index: *index, time: snapshot.now },
            Some(Applied { index, reply: Err(_), .. }) => Self::Refused { index: *index },
            None => Self::Lost,
        }
    }

    /// The index at which it was committed.
    pub(crate) const fn index(&self) -> Option<u64> {
        match self {
            Self::Done { index, .. } | Self::Refused { index } => Some(*index),
            Self::Lost => None,
        }
    }
}

/// An entry for the log.
#[derive(Debug, Clone)]
pub struct Proposal {
    /// Its name.
    pub id: u64,
    /// The entry.
    pub entry: Entry,
}

/// The reason for refusing a call.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// This server is not the leader.
    #[error("this server is not the leader")]
    NotLeader,
    /// Too many calls of this sort wait already: try again later.
    #[error("too many requests wait")]
    Busy,
    /// The token is not right.
    #[error(transparent)]
    Token(#[from] TokenError),
    /// The request cannot be carried out.
    #[error(transparent)]
    Request(#[from] crate::request::RequestError),
    /// Leadership was lost meanwhile: whether it was done is open.
    #[error("leadership was lost before the request was committed")]
    NotCommitted,
}

/// An action for the shell to carry out.
#[derive(Debug, Clone)]
pub enum Action {
    /// After a pause, wait until everything that was committed before a term is applied here: then
    /// [`Event::CaughtUp`], or [`Event::NotCaughtUp`].
    CatchUp {
        /// The term.
        term: u64,
        /// The time to wait first.
        pause: Nanos,
    },
    /// The leader's machines began, or ended.
    Leads {
        /// The term.
        term: u64,
        /// Whether they run.
        leads: bool,
    },
    /// Propose entries to the log, in this order and after all that were proposed before; then [`Event::Proposed`] for
    /// each.
    Propose(Vec<Proposal>),
    /// Answer a dequeue; none means that nothing was ready in time.
    AnswerDequeue {
        /// The caller.
        call: CallId,
        /// The answer.
        result: Result<Option<Delivery>, CallError>,
    },
    /// Answer a plan.
    AnswerPlan {
        /// The caller.
        call: CallId,
        /// The answer.
        result: Result<PlanResult, PlanError>,
    },
    /// Answer an ack, a nack or a report.
    Answer {
        /// The caller.
        call: CallId,
        /// The answer.
        result: Result<(), CallError>,
    },
    /// Send [`Event::Tick`] at this time; it replaces the time asked for before.
    WakeAt(Uptime),
}

/// A leader's current workload, for metrics and `operator debug`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ServerStats {
    /// Evaluations that wait for a worker.
    pub ready_evals: usize,
    /// Evaluations that a worker has.
    pub outstanding_evals: usize,
    /// Evaluations that are tracked by the broker.
    pub tracked_evals: usize,
    /// Evaluations that wait for room.
    pub blocked_evals: usize,
    /// Plans that wait.
    pub queued_plans: usize,
    /// Nodes that ping.
    pub alive_nodes: usize,
    /// Deployments that are watched.
    pub deployments: usize,
}

/// The machine of a server.
#[derive(Debug)]
pub struct Server {
    options: ServerOptions,
    term: TermMachine,
    leader: Option<Box<Leader>>,
    jumps: JumpDetector,
    wake_at: Option<Timestamp>,
}

impl Server {
    /// A server that follows.
    #[must_use]
    pub fn new(options: ServerOptions) -> Self {
        Self {
            options,
            term: TermMachine::default(),
            leader: None,
            jumps: JumpDetector::default(),
            wake_at: None,
        }
    }

    /// Whether it leads.
    #[must_use]
    pub const fn is_leader(&self) -> bool {
        self.leader.is_some()
    }

    /// Returns its current workload; all zero on a follower.
    #[must_use]
    pub fn stats(&self) -> ServerStats {
        self.leader.as_ref().map(|leader| leader.stats()).unwrap_or_default()
    }

    /// Returns the use of each namespace during this term; nothing unless it leads.
    #[must_use]
    pub fn accounts(&self, now: Timestamp) -> Vec<(Name, Account)> {
        self.leader.as_ref().map(|leader| leader.accounting.at(now)).unwrap_or_default()
    }

    /// Takes one event and says what to do.
    #[must_use]
    pub fn handle(&mut self, now: Now, event: Event) -> Vec<Action> {
        if matches!(event, Event::Tick) {
            // The shell's timer is spent, even if it fired early by this clock.
            self.wake_at = None;
        }

        let mut actions = Vec::new();
        self.follow_clock(now, &event, &mut actions);
        match event {
            Event::Watched { term, leading } => {
                self.follow(now, TermEvent::Watched { term, leading }, None, &mut actions);
            }
            Event::CaughtUp { term, start } => {
                self.follow(now, TermEvent::CaughtUp { term }, Some(start), &mut actions);
            }
            Event::NotCaughtUp => self.follow(now, TermEvent::NotYet, None, &mut actions),
            Event::AllKnow { level } => {
                self.options.known = level;
                if let Some(leader) = &mut self.leader {
                    leader.known = level;
                    leader.publish_tracked_versions(now.date, &mut actions);
                }
            }
            Event::ClocksCompared { is_outvoted } => {
                if let Some(leader) = &mut self.leader {
                    leader.is_clock_outvoted = is_outvoted;
                    leader.check_date(now.date, &mut actions);
                }
            }
            Event::Replaced(start) => self.follow(now, TermEvent::Replaced, Some(start), &mut actions),
            event @ (Event::Applied { .. }
            | Event::Proposed { .. }
            | Event::Call { .. }
            | Event::MajorityContact { .. }
            | Event::Pings(_)
            | Event::Leaving { .. }
            | Event::ForceGc
            | Event::Tick) => match &mut self.leader {
                Some(leader) => leader.handle(now.date, event, &mut actions),
                None => refuse(event, &mut actions),
            },
        }
        self.wake(now, &mut actions);
        gather(&mut actions);
        actions
    }

    /// Starts the leader's machines anew when the host's date or the region's has jumped, so that no wait spans a jump.
    fn follow_clock(&mut self, now: Now, event: &Event, actions: &mut Vec<Action>) {
        let has_jumped = self.jumps.observe(now);
        let Some(leader) = &self.leader else { return };

        let start = if let Event::Applied { snapshot, .. } = event
            && snapshot.index > leader.snapshot.index
            && snapshot.now < leader.snapshot.now
        {
            Start { snapshot: Arc::clone(snapshot), ..leader.successor() }
        } else if has_jumped {
            leader.successor()
        } else {
            return;
        };
        self.end(actions);
        self.begin(now, start, actions);
    }

    fn begin(&mut self, now: Now, start: Start, actions: &mut Vec<Action>) {
        // Either nothing has happened for long, or this clock is ahead of the last leader's.
        let last_entry = start.snapshot.now;
        if !last_entry.is_never() && now.date.since(last_entry) > JumpDetector::PROBATION {
            self.jumps.suspect(now);
        }

        let mut leader = Box::new(Leader::new(now.date, self.jumps.trust(), &self.options, start));
        leader.restore(now.date, actions);
        self.leader = Some(leader);
    }

    /// Lets the machines begin and end as the term demands; only events that come with a state let them begin.
    fn follow(&mut self, now: Now, event: TermEvent, start: Option<Start>, actions: &mut Vec<Action>) {
        let mut start = start;
        for action in self.term.handle(event) {
            match action {
                TermAction::CatchUp { term, pause } => actions.push(Action::CatchUp { term, pause }),
                TermAction::Begin { term } => {
                    self.end(actions);
                    let Some(start) = start.take() else { continue };
                    self.begin(now, start, actions);
                    actions.push(Action::Leads { term, leads: true });
                }
                TermAction::End { term } => {
                    actions.push(Action::Leads { term, leads: false });
                    self.end(actions);
                }
            }
        }
    }

    fn end(&mut self, actions: &mut Vec<Action>) {
        if let Some(old) = self.leader.take() {
            old.step_down(actions);
        }
        self.wake_at = None;
    }

    fn wake(&mut self, now: Now, actions: &mut Vec<Action>) {
        let Some(leader) = &self.leader else { return };
        let next = leader.next_deadline(now.date).max(now.date + Nanos(1));
        if self.wake_at != Some(next) {
            self.wake_at = Some(next);
            actions.push(Action::WakeAt(now.uptime + next.since(now.date)));
        }
    }
}

/// Brings together what is to be proposed: one event leads to one run of entries at most.
fn gather(actions: &mut Vec<Action>) {
    let mut run = Vec::new();
    actions.retain_mut(|action| {
        let Action::Propose(proposals) = action else { return true };
        run.append(proposals);
        false
    });
    if !run.is_empty() {
        actions.push(Action::Propose(run));
    }
}

/// A follower has no machines: it answers who asks.
fn refuse(event: Event, actions: &mut Vec<Action>) {
    match event {
        Event::Call { id, call } => actions.push(call.refuse(id)),
        Event::Watched { .. }
        | Event::CaughtUp { .. }
        | Event::NotCaughtUp
        | Event::Replaced(_)
        | Event::Applied { .. }
        | Event::Proposed { .. }
        | Event::Pings(_)
        | Event::Leaving { .. }
        | Event::AllKnow { .. }
        | Event::ClocksCompared { .. }
        | Event::MajorityContact { .. }
        | Event::ForceGc
        | Event::Tick => {}
    }
}
