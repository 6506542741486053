//! Keeps the evaluations that wait for room, and says which to wake when something changes.
//!
//! ```text
//!  block ──▶ blocked ──┬── a node of a class that may take it has room ──▶ due ── its turn ──▶ woken (back to the broker)
//!    │                 ├── every minute, if it was blocked by conflicts ─▶ due
//!    │                 └── its job was evaluated successfully ──────────▶ overtaken (to be cancelled)
//!    ├── room was made after it was planned ─────────────────────────────▶ due at once
//!    └── the job has one already: the older of the two ──────────────────▶ overtaken
//! ```
//!
//! Those that are due are woken in their order, and of those that ask for the same only as many as find something
//! ([`Lines`]).
//! One blocked evaluation per job; system jobs have one per job and node, or one for all of very many nodes.
//! Limits: as many as there are jobs (times nodes for system jobs) in the state; the history of unblocks
//! forgets what is older than [`HISTORY`].

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Eval, EvalId, EvalTrigger, JobKey, Name, Nanos, NodeId, Timestamp};

use crate::lines::{LineId, Lines, NotWoken};
use crate::turn::{QueuedEval, Turn};

/// Unblocks older than this are forgotten: no evaluation is planned on a state as old as that.
pub const HISTORY: Nanos = Nanos::from_mins(15);
/// Evaluations that were blocked by conflicts are tried again this often.
pub const CONFLICT_RETRY: Nanos = Nanos::from_mins(1);

/// The result of blocking an evaluation.
#[derive(Debug, Clone, PartialEq)]
pub enum Blocked {
    /// It waits.
    Waits,
    /// It waits instead of these older ones, which are to be cancelled.
    Replaces(Vec<Arc<Eval>>),
    /// An at least equally new one waits already: this one is to be cancelled.
    Superseded,
}

/// The point at which room became free.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Made {
    /// The time.
    pub time: Timestamp,
    /// The last index at which it was not there.
    pub after: u64,
    /// The first at which it is surely there.
    pub index: u64,
}

/// Nodes of which blocked evaluations are told.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Room {
    /// The node.
    pub node: NodeId,
    /// Its class.
    pub class: u64,
}

#[derive(Debug)]
struct Waiting {
    eval: Arc<Eval>,
    turn: Turn,
    line: LineId,
}

/// The machine.
#[derive(Debug, Default)]
pub struct BlockedEvals {
    evals: BTreeMap<EvalId, Waiting>,
    lines: Lines,
    by_job: BTreeMap<(JobKey, NodeId), EvalId>,
    conflicts: BTreeSet<EvalId>,
    classes: BTreeMap<u64, Made>,
    nodes: BTreeMap<NodeId, Made>,
    quotas: BTreeMap<Name, Made>,
    /// The last time that a volume of a storage plugin was registered or released.
    csi: Option<Made>,
    next_retry: Option<Timestamp>,
    /// The newest index at which something became free.
    last_room: u64,
}

impl BlockedEvals {
    /// Tracks a blocked evaluation, whose place is `turn` in the line `line`.
    pub fn block(&mut self, now: Timestamp, eval: Arc<Eval>, turn: Turn, line: LineId) -> Blocked {
        self.lines.came_back(eval.id, false);
        self.remove(eval.id);
        let slot = (eval.job.clone(), about_node(&eval));
        let others = self.rivals(&eval);
        if others.iter().any(|(other, _)| is_newer(other, &eval)) {
            return Blocked::Superseded;
        }
        let turn = others.iter().fold(turn, |turn, (_, replaced)| turn.instead_of(replaced));
        for (older, _) in &others {
            self.remove(older.id);
        }
        if eval.trigger == EvalTrigger::MaxPlanAttempts {
            self.conflicts.insert(eval.id);
            self.next_retry.get_or_insert(now + CONFLICT_RETRY);
        }
        let missed = self.missed(&eval).then_some(eval.snapshot_index);
        self.lines.join(now, line, turn, missed);
        self.by_job.insert(slot, eval.id);
        self.evals.insert(eval.id, Waiting { eval, turn, line });
        if others.is_empty() {
            return Blocked::Waits;
        }
        Blocked::Replaces(others.into_iter().map(|(older, _)| older).collect())
    }

    /// The evaluations of the same job that wait for the same, each with its place. One for many nodes takes the place of
    /// those for single ones, and they take its place: each was made by somebody who saw all nodes.
    fn rivals(&self, eval: &Eval) -> Vec<(Arc<Eval>, Turn)> {
        let is_rival = |about: NodeId, other: &Eval| {
            about == about_node(eval) || !eval.nodes.is_empty() || !other.nodes.is_empty()
        };
        let of_job = self.by_job.range((eval.job.clone(), NodeId::NONE)..);
        let of_job = of_job.take_while(|(slot, _)| slot.0 == eval.job);
        let waiting = of_job.filter_map(|(slot, id)| Some((slot.1, self.evals.get(id)?)));
        waiting
            .filter(|(about, other)| is_rival(*about, &other.eval))
            .map(|(_, other)| (Arc::clone(&other.eval), other.turn))
            .collect()
    }

    /// Room was made on nodes.
    pub fn unblock(&mut self, made: Made, room: &BTreeSet<Room>) {
        for place in room {
            self.classes.insert(place.class, made);
            self.nodes.insert(place.node, made);
        }
        let classes: BTreeSet<u64> = room.iter().map(|place| place.class).collect();
        let nodes: BTreeSet<NodeId> = room.iter().map(|place| place.node).collect();
        self.wake_where(made, |eval| match about_node(eval) {
            NodeId::NONE if !eval.nodes.is_empty() => nodes.iter().any(|node| eval.nodes.contains(*node)),
            NodeId::NONE => may_take(eval, &classes),
            node => nodes.contains(&node),
        });
    }

    /// Quotas have more left.
    pub fn unblock_quotas(&mut self, made: Made, quotas: &BTreeSet<Name>) {
        self.quotas.extend(quotas.iter().map(|quota| (Name::clone(quota), made)));
        self.wake_where(made, |eval| quotas.contains(&eval.quota));
    }

    /// Volumes of storage plugins were registered or let go of.
    pub fn unblock_csi(&mut self, made: Made) {
        self.csi = Some(made);
        self.wake_where(made, |eval| eval.awaits_csi);
    }

    /// Gives another try to all that were planned before an index.
    pub fn wake_older(&mut self, now: Timestamp, index: u64) {
        self.last_room = self.last_room.max(index);
        for Waiting { eval, line, .. } in self.evals.values().filter(|one| one.eval.snapshot_index < index) {
            self.lines.wake(now, *line, eval.snapshot_index);
        }
    }

    /// The newest index at which something became free.
    #[must_use]
    pub const fn last_room(&self) -> u64 {
        self.last_room
    }

    /// The newest index at which something became free on one of these nodes, or of a quota or concurrency limit.
    #[must_use]
    pub fn last_room_of(&self, nodes: impl Iterator<Item = NodeId>, quotas: [Option<&str>; 2]) -> u64 {
        let nodes = nodes.filter_map(|node| self.nodes.get(&node));
        let quota = quotas.into_iter().flatten().filter_map(|name| self.quotas.get(name));
        nodes.chain(quota).map(|made| made.index).max().unwrap_or(0)
    }

    /// The place of the next one to be woken.
    #[must_use]
    pub fn next_due(&self) -> Option<Turn> {
        self.lines.next()
    }

    /// Wakes the next one that is due: it goes back to the broker.
    pub fn take_due(&mut self, now: Timestamp) -> Option<QueuedEval> {
        let turn = self.lines.next()?;
        let eval = Arc::clone(&self.evals.get(&turn.id())?.eval);
        let woken_after = self.lines.take(now, &turn);
        self.remove(eval.id);
        Some(QueuedEval { eval, turn, woken_after, postponed: 0 })
    }

    /// The best one before `turn` for which there may be room in the state of `index`, and that is not woken yet.
    #[must_use]
    pub fn ahead_of(&self, now: Timestamp, turn: &Turn, index: u64) -> Option<NotWoken> {
        self.lines.ahead_of(now, turn, index)
    }

    /// A job was evaluated successfully, or is gone: returns its blocked evaluations, to be cancelled.
    /// `node` limits that to the one about this node.
    pub fn untrack(&mut self, job: &JobKey, node: NodeId) -> Vec<Arc<Eval>> {
        let ids: Vec<EvalId> = if node.is_none() {
            let from = (job.clone(), NodeId::NONE);
            self.by_job.range(from..).take_while(|(slot, _)| slot.0 == *job).map(|(_, id)| *id).collect()
        } else {
            self.by_job.get(&(job.clone(), node)).copied().into_iter().collect()
        };
        self.take(&ids)
    }

    /// Forgets an evaluation that waits no more; one that is not tracked is no matter.
    pub fn forget(&mut self, id: EvalId) {
        self.lines.came_back(id, true);
        self.remove(id);
    }

    fn remove(&mut self, id: EvalId) {
        let Some(Waiting { eval, turn, line }) = self.evals.remove(&id) else { return };
        self.lines.leave(line, turn);
        let slot = (eval.job.clone(), about_node(&eval));
        if self.by_job.get(&slot) == Some(&id) {
            self.by_job.remove(&slot);
        }
        self.conflicts.remove(&id);
    }

    /// Gives another try to the evaluations blocked by conflicts when their minute is over, and forgets old history.
    pub fn tick(&mut self, now: Timestamp) {
        if self.next_retry.is_none_or(|at| at > now) {
            return;
        }
        self.next_retry = None;
        let horizon = now - HISTORY;
        self.classes.retain(|_, made| made.time > horizon);
        self.nodes.retain(|_, made| made.time > horizon);
        self.quotas.retain(|_, made| made.time > horizon);
        self.csi = self.csi.filter(|made| made.time > horizon);
        for id in std::mem::take(&mut self.conflicts) {
            if let Some(waiting) = self.evals.get(&id) {
                // Nothing says that there is room now: it has a claim to none.
                self.lines.wake(now, waiting.line, u64::MAX);
            }
        }
    }

    /// Returns the next time at which [`Self::tick`] has work.
    #[must_use]
    pub const fn next_deadline(&self) -> Option<Timestamp> {
        self.next_retry
    }

    /// Returns the number of blocked evaluations.
    #[must_use]
    pub fn len(&self) -> usize {
        self.evals.len()
    }

    /// Whether none waits.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.evals.is_empty()
    }

    /// All of a line are alike in what they wait for.
    fn wake_where(&mut self, made: Made, is_meant: impl Fn(&Eval) -> bool) {
        self.last_room = self.last_room.max(made.index);
        let idle = self
            .lines
            .idle()
            .filter(|(_, first)| self.evals.get(&first.id()).is_some_and(|waiting| is_meant(&waiting.eval)));
        let lines: Vec<LineId> = idle.map(|(line, _)| line).collect();
        for line in lines {
            self.lines.wake(made.time, line, made.after);
        }
    }

    fn take(&mut self, ids: &[EvalId]) -> Vec<Arc<Eval>> {
        let mut taken = Vec::with_capacity(ids.len());
        for &id in ids {
            taken.extend(self.evals.get(&id).map(|waiting| Arc::clone(&waiting.eval)));
            self.forget(id);
        }
        taken
    }

    /// Whether room was made after the state that the evaluation was planned on.
    fn missed(&self, eval: &Eval) -> bool {
        if self.quotas.get(&eval.quota).is_some_and(|made| made.index > eval.snapshot_index) {
            return true;
        }
        if eval.awaits_csi && self.csi.is_some_and(|made| made.index > eval.snapshot_index) {
            return true;
        }
        let node = about_node(eval);
        if !node.is_none() {
            return self.nodes.get(&node).is_some_and(|made| made.index > eval.snapshot_index);
        }
        if !eval.nodes.is_empty() {
            let mut newer = self.nodes.iter().filter(|(_, made)| made.index > eval.snapshot_index);
            return newer.any(|(node, _)| eval.nodes.contains(*node));
        }
        self.classes
            .iter()
            .any(|(class, made)| made.index > eval.snapshot_index && class_may_take(eval, *class))
    }
}

/// Whether an evaluation was decided after another one. One for many nodes is stored anew whenever it is tried in vain.
fn is_newer(one: &Eval, other: &Eval) -> bool {
    let renewed = !one.nodes.is_empty() || !other.nodes.is_empty();
    let age = |eval: &Eval| (if renewed { eval.snapshot_index } else { 0 }, eval.create_index, eval.id);
    age(one) > age(other)
}

/// The node that a system job's evaluation waits for; evaluations of other jobs wait for any.
const fn about_node(eval: &Eval) -> NodeId {
    if eval.kind.is_system() { eval.node } else { NodeId::NONE }
}

fn may_take(eval: &Eval, classes: &BTreeSet<u64>) -> bool {
    classes.iter().any(|class| class_may_take(eval, *class))
}

/// A class that was not seen counts as eligible.
fn class_may_take(eval: &Eval, class: u64) -> bool {
    eval.escaped || eval.class_eligibility.get(&class).copied().unwrap_or(true)
}
