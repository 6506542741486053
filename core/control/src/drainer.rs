//! Drainer: empties nodes, a few allocations of each group at a time, all that is left at the deadline.
//!
//! ```text
//!  drain set ──▶ services move, batch work goes on, system jobs leave last ──▶ all stop ──▶ drain over
//!                     │ max_parallel of a group at a time                          ▲
//!                     └── deadline ──▶ everything leaves ──────────────────────────┘
//! ```
//!
//! As in Nomad, a drain is over once everything has been told to stop; tasks may still be shutting down then.
//!
//! Batch work that has not ended by the deadline is stopped for good, as in Nomad: it may have had effects already, and is not
//! begun anew elsewhere.
//!
//! Storage plugins stay until the node has released its volumes, for at most [`RELEASE_GRACE`] beyond the deadline.
//!
//! Limits: one entry per draining node; [`BATCH`] transitions in one command.

use std::collections::{BTreeMap, BTreeSet};

use model::{
    Alloc, AllocId, AllocTransition, DesiredStatus, DrainStrategy, EvalTrigger, JobKey, JobKind, Name, Nanos,
    Node, NodeEvent, NodeId, Timestamp,
};
use state::{Command, State};

use crate::request::eval_of;
use crate::token::EvalIds;

/// Transitions in one command.
pub const BATCH: usize = 512;

/// The time by which storage plugins may outlast the deadline of a drain.
pub const RELEASE_GRACE: Nanos = Nanos::from_mins(3);

/// The machine.
#[derive(Debug, Default)]
pub struct Drainer {
    draining: BTreeMap<NodeId, Timestamp>,
}

impl Drainer {
    /// A node changed: watches it while it drains.
    pub fn note(&mut self, id: NodeId, node: Option<&Node>) {
        match node.and_then(|node| node.drain.as_ref()) {
            Some(drain) => {
                self.draining.insert(id, forced_at(drain));
            }
            None => {
                self.draining.remove(&id);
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
    pub fn look(&self, state: &State, now: Timestamp, ids: &mut EvalIds) -> Vec<Command> {
        let mut commands = Vec::new();
        let mut moves = Moves::default();
        for &id in self.draining.keys() {
            let Some(node) = state.node(id) else { continue };
            if !plan_node(state, now, node, &mut moves) {
                commands.push(end_of_drain(now, node));
            }
        }
        commands.extend(moves.commands(state, now, ids));
        commands
    }
}

/// Allocations to move, and how many of each group are on the move already.
#[derive(Debug, Default)]
struct Moves {
    ids: Vec<(AllocId, JobKey, AllocTransition)>,
    budget: BTreeMap<(JobKey, Name), i64>,
    /// Healthy allocations that stay, by job and group; a job is counted when it is first needed.
    healthy: BTreeMap<JobKey, BTreeMap<Name, i64>>,
}

impl Moves {
    /// Has an allocation leave its node. Batch work is not repeated elsewhere.
    fn add(&mut self, alloc: &Alloc) {
        let ends = alloc.job.kind().is_batch();
        let transition = AllocTransition {
            migrate: Some(true),
            migrate_disable_placement: ends.then_some(true),
            ..AllocTransition::default()
        };
        self.ids.push((alloc.id, alloc.job_key(), transition));
    }

    fn commands(self, state: &State, now: Timestamp, ids: &mut EvalIds) -> Vec<Command> {
        self.ids
            .chunks(BATCH)
            .map(|chunk| {
                let jobs: BTreeSet<&JobKey> = chunk.iter().map(|(_, key, _)| key).collect();
                let evals = jobs
                    .into_iter()
                    .filter_map(|key| state.job(key))
                    .map(|job| eval_of(now, ids.next_id(), job, EvalTrigger::NodeDrain))
                    .collect();
                let transitions = chunk.iter().map(|(id, _, transition)| (*id, *transition)).collect();
                Command::SetAllocTransitions { transitions, evals }
            })
            .collect()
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

/// Adds what may move off `node` now; returns whether anything on it has yet to be told to stop.
fn plan_node(state: &State, now: Timestamp, node: &Node, moves: &mut Moves) -> bool {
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
        left |= !alloc.is_terminal();
        if runs_storage_plugin(alloc) && needs_storage_plugins(state, now, node.id, drain) {
            continue;
        }
        if kind == JobKind::System {
            system.push(alloc);
            continue;
        }
        others_left = true;
        if stays(alloc) && (forced || (kind == JobKind::Service && may_leave(state, alloc, moves))) {
            moves.add(alloc);
        }
    }
    // System allocations serve the others and leave last.
    for alloc in system {
        if stays(alloc) && (forced || !others_left) {
            moves.add(alloc);
        }
    }
    left
}

/// Whether nobody has asked an allocation to leave yet.
fn stays(alloc: &Alloc) -> bool {
    alloc.desired == DesiredStatus::Run && !alloc.transition().should_migrate()
}

/// Takes one of the group's moves, of which `migrate.max_parallel` may go on at a time.
fn may_leave(state: &State, alloc: &Alloc, moves: &mut Moves) -> bool {
    let key = alloc.job_key();
    let budget = moves.budget.entry((key.clone(), alloc.group.clone())).or_insert_with(|| {
        // The count of a version that waits for dependencies is not in force yet.
        let job = state.serving_version(&key, &alloc.group).or_else(|| state.job(&key));
        let group = job.and_then(|job| job.group(&alloc.group));
        let parallel = group.and_then(|group| group.migrate.as_ref()).map_or(1, |rule| rule.max_parallel);
        let count = group.map_or(0, |group| group.count);
        let healthy = moves.healthy.entry(key.clone()).or_insert_with(|| healthy_by_group(state, &key));
        parallel - (count - healthy.get(&alloc.group).copied().unwrap_or(0)).max(0)
    });
    *budget -= 1;
    *budget >= 0
}

fn healthy_by_group(state: &State, key: &JobKey) -> BTreeMap<Name, i64> {
    let mut counts: BTreeMap<Name, i64> = BTreeMap::new();
    for alloc in state.allocs_of_job(key).filter(|alloc| !alloc.is_terminal()) {
        if !alloc.transition().should_migrate() && is_healthy(alloc) {
            *counts.entry(alloc.group.clone()).or_default() += 1;
        }
    }
    counts
}

/// Healthy by its client's word, which comes once it was well for as long as its group asks.
fn is_healthy(alloc: &Alloc) -> bool {
    alloc.health.is_some_and(|health| health.healthy == Some(true))
}

fn end_of_drain(now: Timestamp, node: &Node) -> Command {
    let forced = node.drain.as_ref().is_some_and(|drain| is_forced(drain, now));
    let details = forced.then(|| (Name::from("deadline_reached"), Name::from("true")));
    let event = NodeEvent {
        time: now,
        subsystem: Name::from("Drain"),
        message: Name::from("Node drain complete"),
        details: details.into_iter().collect(),
        create_index: 0,
    };
    Command::SetNodeDrain {
        id: node.id,
        drain: None,
        mark_eligible: false,
        note: None,
        event: Some(event),
        evals: Vec::new(),
    }
}
