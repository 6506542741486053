//! Drainer: empties nodes, a few allocations of each group at a time, all that is left at the deadline.
//!
//! ```text
//!  drain set ──▶ services move, batch work goes on, system jobs leave last ──▶ all stop ──▶ drain over
//!                     │ max_parallel of a group at a time                          ▲
//!                     └── deadline ──▶ everything leaves ──────────────────────────┘
//! ```
//!
//! A drain is over once the tasks have ended and their migrating disks are fetched. From its deadline on it waits for neither.
//! A wait that is out of the ordinary becomes an event of the node.
//!
//! Batch work that has not ended by the deadline is stopped for good, as in Nomad: it may have had effects already, and is not
//! begun anew elsewhere.
//!
//! Storage plugins stay until the node has released its volumes, for at most [`RELEASE_GRACE`] beyond the deadline.
//!
//! Limits: one entry per draining node and per instance in doubt on it; [`BATCH`] transitions in one command.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use model::link::DiskNeed;
use model::{
    Alloc, AllocId, AllocTransition, DateTrust, DesiredStatus, DrainStrategy, EvalTrigger, JobKey, JobKind,
    Name, Nanos, Node, NodeEvent, NodeId, NodeStatus, Timestamp,
};
use state::availability::{Condition, HealthBlock, Wait};
use state::storage::Retention;
use state::{Command, State};

use crate::disruptions::Disruptions;
use crate::request::eval_of;
use crate::token::EvalIds;

/// Transitions in one command.
pub const BATCH: usize = 512;

/// The time by which storage plugins may outlast the deadline of a drain.
pub const RELEASE_GRACE: Nanos = Nanos::from_mins(3);

/// The time after which the wait for a disk is worth an event.
const SLOW_FETCH: Nanos = Nanos::from_secs(10);

/// The longest time for which an instance that does not serve is kept. Each of its reports renews the doubt that protects it,
/// and a drain may have no deadline.
const MAX_DOUBT: Nanos = Nanos::from_mins(2);

/// The machine.
#[derive(Debug, Default)]
pub struct Drainer {
    draining: BTreeMap<NodeId, Timestamp>,
    /// The time since which each waiting instance has not been serving.
    in_doubt: BTreeMap<AllocId, Timestamp>,
    trust: DateTrust,
}

impl Drainer {
    /// A drainer that lets no jump of the date cut a deadline short.
    #[must_use]
    pub const fn new(trust: DateTrust) -> Self {
        Self { draining: BTreeMap::new(), in_doubt: BTreeMap::new(), trust }
    }

    /// Returns a node with the deadline that is in force.
    fn with_trusted_deadline<'a>(&self, node: &'a Node) -> Cow<'a, Node> {
        let mut trusted = Cow::Borrowed(node);
        if let Some(drain) = node.drain.as_ref().filter(|drain| drain.deadline > Nanos::ZERO) {
            let earliest = self.trust.earliest_end(drain.deadline);
            if drain.force_deadline < earliest {
                trusted.to_mut().drain.iter_mut().for_each(|drain| drain.force_deadline = earliest);
            }
        }
        trusted
    }

    /// A node changed: watches it while it drains.
    pub fn note(&mut self, id: NodeId, node: Option<&Node>) {
        let node = node.map(|node| self.with_trusted_deadline(node));
        match node.as_ref().and_then(|node| node.drain.as_ref()) {
            Some(drain) => {
                self.draining.insert(id, forced_at(drain));
            }
            None => {
                self.draining.remove(&id);
                // An idle drainer does not look, so it would miss recoveries.
                if self.is_idle() {
                    self.in_doubt.clear();
                }
            }
        }
    }

    /// Whether any node drains.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.draining.is_empty()
    }

    /// Returns the next deadline to enforce.
    #[must_use]
    pub fn next_deadline(&self, now: Timestamp) -> Option<Timestamp> {
        let deadlines = self.draining.values().filter(|at| !at.is_never());
        deadlines.flat_map(|at| [*at, *at + RELEASE_GRACE]).filter(|at| *at > now).min()
    }

    /// Looks at all draining nodes; returns what to propose.
    pub fn look(&mut self, disruptions: &mut Disruptions<'_>, ids: &mut EvalIds) -> Vec<Command> {
        let (state, now) = (disruptions.state, disruptions.now);
        let nodes = || self.draining.keys().filter_map(|id| state.node(*id));
        let mut commands = Vec::new();
        let mut moves = Moves::default();
        let mut waits = BTreeMap::new();
        let mut retention = Retention::new(state);
        for node in nodes() {
            let node = &*self.with_trusted_deadline(node);
            if plan_node(state, now, node, &mut moves) {
                continue;
            }
            match unfetched_disk(state, now, node, &mut retention) {
                None => commands.push(end_of_drain(now, node)),
                Some(alloc) if now.since(alloc.modify_time) < SLOW_FETCH => {}
                Some(alloc) => {
                    let cause = format!("another node to fetch the disk of allocation {}", alloc.id.short());
                    waits.insert(node.id, cause);
                }
            }
        }

        for alloc in moves.pace(disruptions, &mut self.in_doubt) {
            if waits.contains_key(&alloc.node) {
                continue;
            }
            let wait = if is_absent(state, now, alloc) {
                Some(Wait::Instance(alloc, Condition::Unreachable))
            } else {
                disruptions.group_of(HealthBlock::Migrate, alloc).wait().filter(|wait| !wait.is_routine(now))
            };
            waits.extend(wait.map(|wait| (alloc.node, without_names(alloc, wait))));
        }
        commands.extend(nodes().filter_map(|node| announce_wait(now, node, waits.get(&node.id)?)));
        commands.extend(moves.commands(state, now, ids));
        commands
    }
}

/// Allocations to move.
#[derive(Debug, Default)]
struct Moves<'a> {
    leaving: Vec<&'a Alloc>,
    /// Instances of services, which leave as far as their groups allow.
    candidates: Vec<&'a Alloc>,
}

impl<'a> Moves<'a> {
    /// Has candidates leave, the broken ones first, while fewer than `migrate.max_parallel` of their group are unavailable.
    /// Returns one that has to wait for each node and group.
    fn pace(
        &mut self,
        disruptions: &mut Disruptions<'_>,
        in_doubt: &mut BTreeMap<AllocId, Timestamp>,
    ) -> Vec<&'a Alloc> {
        let (state, now) = (disruptions.state, disruptions.now);
        self.leaving
            .iter()
            .for_each(|alloc| disruptions.group_of(HealthBlock::Migrate, alloc).stop(alloc.id));
        self.candidates.sort_by_cached_key(|alloc| Condition::under(HealthBlock::Migrate, state, now, alloc));

        let earlier = std::mem::take(in_doubt);
        let mut waiting = BTreeMap::new();
        for alloc in self.candidates.drain(..) {
            // No limit would protect one that counts as gone, but the plan that stops it may yet be refused.
            if disruptions.is_being_stopped(alloc) || is_absent(state, now, alloc) {
                waiting.entry((alloc.node, alloc.job_key(), &alloc.group)).or_insert(alloc);
                continue;
            }

            let group = disruptions.group_of(HealthBlock::Migrate, alloc);
            let condition = group.condition(alloc.id);
            // The wait for a silent client has a bound of its own.
            let since = (!condition.is_serving() && condition != Condition::Unreachable)
                .then(|| earlier.get(&alloc.id).copied().unwrap_or(now));
            let is_overdue = since.is_some_and(|since| now.since(since) >= MAX_DOUBT);
            if is_overdue || group.allows(alloc.id, max_parallel(state, alloc)) {
                group.stop(alloc.id);
                self.leaving.push(alloc);
            } else {
                in_doubt.extend(since.map(|since| (alloc.id, since)));
                waiting.entry((alloc.node, alloc.job_key(), &alloc.group)).or_insert(alloc);
            }
        }
        waiting.into_values().collect()
    }

    fn commands(self, state: &State, now: Timestamp, ids: &mut EvalIds) -> Vec<Command> {
        self.leaving
            .chunks(BATCH)
            .map(|chunk| {
                let jobs: BTreeSet<JobKey> = chunk.iter().map(|alloc| alloc.job_key()).collect();
                let evals = jobs
                    .iter()
                    .filter_map(|key| state.job(key))
                    .map(|job| eval_of(now, ids.next_id(), job, EvalTrigger::NodeDrain))
                    .collect();
                let transitions = chunk.iter().map(|alloc| (alloc.id, departure(alloc))).collect();
                Command::SetAllocTransitions { transitions, evals }
            })
            .collect()
    }
}

/// Whether an allocation is on a silent client, and `disconnect` decides its fate. It cannot move until the client returns, and marks that
/// were set meanwhile would all take effect at once.
fn is_absent(state: &State, now: Timestamp, alloc: &Alloc) -> bool {
    alloc.task_group().is_some_and(|group| group.disconnect.is_some())
        && Condition::of(state, now, alloc) == Condition::Unreachable
}

/// Has an allocation leave its node. Batch work is not repeated elsewhere.
fn departure(alloc: &Alloc) -> AllocTransition {
    let ends = alloc.job.kind().is_batch();
    AllocTransition {
        migrate: Some(true),
        migrate_disable_placement: ends.then_some(true),
        ..AllocTransition::default()
    }
}

/// Whether the time of a drain is over, or it had none.
fn is_forced(drain: &DrainStrategy, now: Timestamp) -> bool {
    drain.deadline < Nanos::ZERO || (!drain.force_deadline.is_never() && drain.force_deadline <= now)
}

/// Returns the time at which a drain is forced; never if it has no limit.
fn forced_at(drain: &DrainStrategy) -> Timestamp {
    if drain.deadline < Nanos::ZERO { drain.started_at } else { drain.force_deadline }
}

fn runs_storage_plugin(alloc: &Alloc) -> bool {
    alloc.task_group().is_some_and(|group| group.csi_plugins().next().is_some())
}

/// Whether volumes have yet to be unmounted from a draining node.
fn needs_storage_plugins(state: &State, now: Timestamp, node: NodeId, drain: &DrainStrategy) -> bool {
    let leaves_with_volume = |alloc: &Alloc| {
        let is_ignored = alloc.job.kind().is_system() && drain.ignore_system_jobs;
        let has_volume = alloc.task_group().is_some_and(|group| group.csi_volumes().next().is_some());
        has_volume && !is_ignored && !alloc.client_terminal() && !runs_storage_plugin(alloc)
    };
    let is_overdue = is_forced(drain, now) && forced_at(drain) + RELEASE_GRACE <= now;
    !is_overdue
        && (state.allocs_on_node(node).any(|alloc| leaves_with_volume(alloc))
            || crate::csi::is_releasing(state, node))
}

/// Adds what may move off `node` now; returns whether anything on it has yet to end.
fn plan_node<'a>(state: &'a State, now: Timestamp, node: &Node, moves: &mut Moves<'a>) -> bool {
    let Some(drain) = &node.drain else { return true };
    let forced = is_forced(drain, now);
    let mut others_left = false;
    let mut left = false;
    let mut system = Vec::new();
    for alloc in state.allocs_on_node(node.id).filter(|alloc| !alloc.client_terminal()) {
        let kind = alloc.job.kind();
        if kind.is_system() && drain.ignore_system_jobs {
            continue;
        }
        left |= !alloc.is_terminal() || awaits_client(node, now);
        if runs_storage_plugin(alloc) && needs_storage_plugins(state, now, node.id, drain) {
            continue;
        }
        if kind == JobKind::System {
            system.push(alloc);
            continue;
        }
        others_left = true;
        if stays(alloc) && forced {
            moves.leaving.push(alloc);
        } else if stays(alloc) && kind == JobKind::Service {
            moves.candidates.push(alloc);
        }
    }
    // System allocations serve the others and leave last.
    for alloc in system {
        if stays(alloc) && (forced || !others_left) {
            moves.leaving.push(alloc);
        }
    }
    left
}

/// Whether nobody has asked an allocation to leave yet.
fn stays(alloc: &Alloc) -> bool {
    alloc.desired == DesiredStatus::Run && !alloc.transition().should_migrate()
}

/// Whether a drain waits for the node's client to finish: not after its deadline, and not once the node is given up.
fn awaits_client(node: &Node, now: Timestamp) -> bool {
    let is_lost =
        node.status == NodeStatus::Down || (node.status == NodeStatus::Disconnected && !node.awaited);
    !is_lost && node.drain.as_ref().is_some_and(|drain| !is_forced(drain, now))
}

/// Returns an allocation whose disk would be out of reach if the node were switched off now.
fn unfetched_disk<'a>(
    state: &'a State,
    now: Timestamp,
    node: &Node,
    retention: &mut Retention<'_>,
) -> Option<&'a Alloc> {
    let mut allocs = state.allocs_on_node(node.id).filter(|_| awaits_client(node, now));
    allocs.find(|alloc| retention.disk(alloc) == Some(DiskNeed::Remote)).map(AsRef::as_ref)
}

pub(crate) fn max_parallel(state: &State, alloc: &Alloc) -> usize {
    let key = alloc.job_key();
    // The rules of a version that waits for dependencies are not in force yet.
    let job = state.serving_version(&key, &alloc.group).or_else(|| state.job(&key));
    let rule = job.and_then(|job| job.group(&alloc.group)?.migrate.as_ref());
    rule.map_or(1, |rule| usize::try_from(rule.max_parallel).unwrap_or(0))
}

/// Words the cause of a wait by IDs alone: the right to read a node is no right to see the names of jobs.
pub(crate) fn without_names(waiting: &Alloc, wait: Wait<'_>) -> String {
    let waiting = waiting.id.short();
    match wait {
        Wait::Instance(alloc, condition) if alloc.id.short() == waiting => {
            format!("allocation {waiting}, which {condition} but may recover")
        }
        Wait::Instance(alloc, condition) => {
            format!(
                "allocation {}, which {condition}, before it moves {waiting} of the same group",
                alloc.id.short()
            )
        }
        Wait::Missing { index, .. } => {
            format!(
                "instance {index}, which is not placed, before it moves allocation {waiting} of the same group"
            )
        }
    }
}

/// Returns the event for a wait, unless this drain has it already.
fn announce_wait(now: Timestamp, node: &Node, cause: &str) -> Option<Command> {
    let message = format!("Node drain waits for {cause}");
    let began = node.drain.as_ref()?.started_at;
    if node.events.iter().any(|event| event.time >= began && *event.message == *message) {
        return None;
    }
    let event = drain_event(now.max(began), &message, Some("drain_waits"));
    Some(Command::AddNodeEvents { id: node.id, events: vec![event] })
}

fn drain_event(time: Timestamp, message: &str, flag: Option<&str>) -> NodeEvent {
    NodeEvent {
        time,
        subsystem: Name::from("Drain"),
        message: Name::from(message),
        details: flag.map(|flag| (Name::from(flag), Name::from("true"))).into_iter().collect(),
        create_index: 0,
    }
}

fn end_of_drain(now: Timestamp, node: &Node) -> Command {
    let forced = node.drain.as_ref().is_some_and(|drain| is_forced(drain, now));
    let event = drain_event(now, "Node drain complete", forced.then_some("deadline_reached"));
    Command::SetNodeDrain {
        id: node.id,
        drain: None,
        mark_eligible: false,
        note: None,
        event: Some(event),
        evals: Vec::new(),
    }
}
