//! The leader's queue: takes blocked evaluations in, and wakes them in their order.
//!
//! A job has one blocked evaluation; a system job has one for each node, or one for all of very many nodes.
//! Limits: as many evaluations as the state has, of which [`MAX_AWAKE`] in a row are with workers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Eval, EvalId, Job, JobKey, JobKind, Name, NodeId, QueueRole, QuotaHold, Timestamp};
use scheduler::{KeptQuota, kept_quota};
use state::tables::Weighed;
use state::{State, Table};

use super::demand::{Chance, Demand, HeadTry, Outlook};
use super::holders::{Holders, has_hold, lacks_slot};
use super::lines::{LaneId, LineId, Lines, Place};
use super::openings::{Opened, Openings};
use super::shares::{Capacity, sum, wanted};
use crate::delivery::Progress;
use crate::turn::{QueuedEval, Turn};

/// The most evaluations that are tried before it is known what became of the first.
const MAX_AWAKE: usize = 16;

/// The queue's view of the broker and its workers.
pub trait Workers {
    /// Whether some worker takes evaluations of a kind.
    fn serve(&self, kind: JobKind) -> bool;

    /// Returns how far an evaluation has come; none if the broker does not have it.
    fn progress(&self, eval: EvalId) -> Option<Progress>;
}

/// The result of blocking an evaluation.
#[derive(Debug, Clone, PartialEq)]
pub enum Blocked {
    /// It waits instead of these older ones, if any, which are to be cancelled.
    Replaces(Vec<Arc<Eval>>),
    /// An at least equally new one waits already: this one is to be cancelled.
    Superseded,
}

#[derive(Debug)]
pub(super) struct Entry {
    pub(super) eval: Arc<Eval>,
    pub(super) line: LineId,
    pub(super) place: Place,
    deadline: Option<Timestamp>,
}

/// An evaluation that was handed to the broker, until the state has its result.
#[derive(Debug)]
pub(super) struct Awake {
    pub(super) entry: Entry,
    pub(super) turn: Turn,
    pub(super) demand: Demand,
    pub(super) is_head: bool,
    is_behind_hold: bool,
    /// The index at which it was woken.
    pub(super) since: u64,
    /// The resources that count against its namespace meanwhile.
    wanted: Weighed<u64>,
}

impl Awake {
    /// Returns how far it has come. One that the broker is done with waits for its result to be applied.
    pub(super) fn progress(&self, workers: &impl Workers) -> Progress {
        match workers.progress(self.entry.eval.id) {
            Some(Progress::Ready) if !workers.serve(self.demand.kind) => Progress::Stalled,
            progress => progress.unwrap_or(Progress::StillBlocked),
        }
    }
}

/// The machine.
#[derive(Debug, Default)]
pub struct Queue {
    waiting: BTreeMap<EvalId, Entry>,
    by_job: BTreeMap<(JobKey, NodeId), EvalId>,
    pub(super) lines: Lines,
    pub(super) awake: BTreeMap<EvalId, Awake>,
    /// The results since the queue was last at rest. The more there are, the more evaluations are woken at a time.
    results: usize,
    pub(super) openings: Openings,
    pub(super) holders: Holders,
    /// The holds on quotas that are in force, each with the name of its quota.
    quota_holds: Vec<(Name, Arc<QuotaHold>)>,
    kept_quota: Vec<KeptQuota>,
    /// With the index of the nodes that it was counted at.
    capacity: (u64, Capacity),
    deadlines: BTreeSet<(Timestamp, EvalId)>,
    /// The index at which a plan last took room.
    pub(super) last_start: u64,
}

impl Queue {
    /// Takes note of a new state, in which something may have opened at `index`.
    pub fn advance(&mut self, state: &State, now: Timestamp, index: u64, mut opened: Opened) {
        let has_other_holds = !self.holders.are_of(state);
        if has_other_holds {
            let holders = Holders::of(state);
            opened.nodes.extend(self.holders.released_by(&holders));
            self.holders = holders;
        }
        let quota_holds: Vec<_> =
            state.quota_holds().map(|held| (Name::from(held.quota), Arc::clone(held.hold))).collect();
        let released = self.quota_holds.iter().filter(|earlier| !quota_holds.contains(earlier));
        opened.limits.extend(released.map(|(quota, _)| Name::clone(quota)));
        self.quota_holds = quota_holds;
        let kept_quota = kept_quota(state, |_| true);
        if kept_quota != self.kept_quota {
            let lasts = |earlier: &KeptQuota| {
                let found = kept_quota.binary_search_by(|kept| kept.order().cmp(&earlier.order()));
                found.is_ok_and(|at| kept_quota[at] == *earlier)
            };
            let released = self.kept_quota.iter().filter(|earlier| !lasts(earlier));
            opened.limits.extend(released.map(|kept| Name::clone(&kept.quota)));
            self.kept_quota = kept_quota;
        }

        let has_stale_hold = (opened.narrowed && !self.quota_holds.is_empty())
            || self.holders.some_lack_slots(state)
            || state.quota_holds().any(|held| lacks_slot(state, &held.job.key()));
        if self.openings.advance(now, index, opened) || has_other_holds || has_stale_hold {
            self.lines.rewind();
        }

        let nodes = state.indexes.of(Table::Nodes);
        if state.config.queue().fair_share && self.capacity.0 != nodes {
            self.capacity = (nodes, Capacity::of(state));
        }
    }

    /// Tracks a blocked evaluation, which may be back from a try.
    pub fn block(&mut self, state: &State, eval: &Arc<Eval>) -> Blocked {
        let awake = self.take_awake(eval.id);
        self.remove(eval.id);
        let rivals = self.rivals(eval);
        if rivals.iter().any(|other| is_newer(other, eval)) {
            return Blocked::Superseded;
        }
        rivals.iter().for_each(|older| self.forget(older.id));

        let gone = Job::default();
        let job = state.job(&eval.job).map_or(&gone, AsRef::as_ref);
        let precedence = state.precedence(job, eval.priority);
        let mut demand = Demand::new(state, job, Arc::clone(eval));
        if let Some(awake) = &awake {
            let is_hopeless = eval.hold.is_none()
                && eval.unplaced() == awake.entry.eval.unplaced()
                && eval.quota.is_empty();
            demand.head_try = if awake.is_head {
                HeadTry { index: eval.snapshot_index, is_hopeless, was_behind_hold: awake.is_behind_hold }
            } else {
                awake.demand.head_try
            };
        }

        let line = LineId::of(state, job, &demand, precedence);
        let entry = Entry {
            eval: Arc::clone(eval),
            line,
            place: (precedence, eval.id),
            deadline: demand.deadline(state),
        };
        self.insert(entry, demand, awake.is_some());
        Blocked::Replaces(rivals)
    }

    /// `is_conclusive` says that the evaluation's try speaks for all of its line. That of a new one may have met plans in flight.
    fn insert(&mut self, entry: Entry, demand: Demand, is_conclusive: bool) {
        self.lines.join(&entry.line, entry.place, demand, |new, old| {
            if !is_conclusive {
                (new.tried, new.head_try) = (new.tried.min(old.tried), old.head_try);
            }
        });
        self.deadlines.extend(entry.deadline.map(|at| (at, entry.eval.id)));
        self.by_job.insert(slot(&entry.eval), entry.eval.id);
        self.waiting.insert(entry.eval.id, entry);
    }

    /// The evaluations of the same job that wait for the same. One for many nodes takes the place of those for single ones,
    /// and they take its place: each was made by somebody who saw all nodes.
    fn rivals(&self, eval: &Eval) -> Vec<Arc<Eval>> {
        let of_job =
            self.by_job.range((eval.job.clone(), NodeId::NONE)..).take_while(|(slot, _)| slot.0 == eval.job);
        let others = of_job.filter_map(|(_, id)| Some(&self.waiting.get(id)?.eval));
        let is_rival = |other: &&Arc<Eval>| {
            slot(other).1 == slot(eval).1 || !eval.nodes.is_empty() || !other.nodes.is_empty()
        };
        others.filter(is_rival).cloned().collect()
    }

    /// Forgets an evaluation that waits no more; one that is not tracked is no matter.
    pub fn forget(&mut self, id: EvalId) {
        self.take_awake(id);
        self.remove(id);
    }

    fn take_awake(&mut self, id: EvalId) -> Option<Awake> {
        let awake = self.awake.remove(&id)?;
        self.results += 1;
        Some(awake)
    }

    fn remove(&mut self, id: EvalId) -> Option<(Entry, Demand)> {
        let entry = self.waiting.remove(&id)?;
        self.by_job.remove(&slot(&entry.eval));
        if let Some(at) = entry.deadline {
            self.deadlines.remove(&(at, id));
        }
        let demand = self.lines.leave(&entry.line, entry.place)?;
        Some((entry, demand))
    }

    /// Puts back the evaluations that the broker is done with although the state has no result. It must have all that is committed.
    pub fn recover(&mut self, state: &State, workers: &impl Workers) {
        let lost: Vec<EvalId> =
            self.awake.keys().copied().filter(|id| workers.progress(*id).is_none()).collect();
        for Awake { entry, .. } in lost.iter().filter_map(|id| self.awake.remove(id)).collect::<Vec<_>>() {
            if let Some(job) = state.job(&entry.eval.job).filter(|_| self.rivals(&entry.eval).is_empty()) {
                let demand = Demand::new(state, job, Arc::clone(&entry.eval));
                self.insert(entry, demand, false);
            }
        }
    }

    /// Wakes the first evaluation that has a chance, unless enough of those ahead of it are being tried.
    pub fn wake_next(&mut self, state: &State, now: Timestamp, workers: &impl Workers) -> Option<QueuedEval> {
        let mut outlook = Outlook { state, now, openings: &mut self.openings, holders: &self.holders };
        let candidates = self.lines.first_with_chance(|(precedence, _), demand| {
            workers.serve(demand.kind).then(|| demand.chance(&mut outlook, precedence)).flatten()
        });
        let turns = candidates.into_iter().map(|(lane, (precedence, id), chance)| {
            (Turn::in_queue(precedence, self.share_of(state, now, &lane), id), chance)
        });
        let Some((turn, chance)) = turns.min_by_key(|(turn, _)| *turn) else {
            self.results = if self.awake.is_empty() { 0 } else { self.results };
            return None;
        };

        // The head is known only when all that are ahead have had their try.
        let ahead = self
            .awake
            .values()
            .filter(|awake| awake.turn < turn && awake.progress(workers) != Progress::Stalled)
            .count();
        let window = if chance == Chance::Hold { 1 } else { self.results.clamp(1, MAX_AWAKE) };
        if ahead >= window {
            return None;
        }

        let (entry, demand) = self.remove(turn.id())?;
        let outlook = Outlook { state, now, openings: &mut self.openings, holders: &self.holders };
        let is_head = (ahead == 0 || has_hold(&entry.eval)) && demand.is_head(&outlook, entry.place.0);
        let eval = Arc::new(Eval { role: is_head.then_some(QueueRole::Head), ..Eval::clone(&entry.eval) });

        let is_behind_hold = self.holders.is_behind(&eval, entry.place.0);
        let wanted = state.job(&eval.job).map(|job| wanted(job, &eval)).unwrap_or_default();
        self.awake.insert(
            eval.id,
            Awake { entry, turn, demand, is_head, is_behind_hold, since: state.index, wanted },
        );
        Some(QueuedEval { eval, turn, postponed: 0 })
    }

    /// Ranks the next evaluation of a lane by fair share. It never passes those of its priority and namespace that are awake.
    pub(super) fn share_of(&self, state: &State, now: Timestamp, lane: &LaneId) -> u64 {
        let Some(namespace) = lane.namespace.as_ref().filter(|_| state.config.queue().fair_share) else {
            return 0;
        };
        let of_namespace = self.awake.values().filter(|awake| awake.entry.eval.job.namespace == *namespace);
        let rank = self.capacity.1.rank(
            state,
            now,
            namespace,
            of_namespace.map(|awake| awake.wanted).fold([0; 3], sum),
        );

        let of_lane = self.awake.values().filter(|awake| {
            awake.entry.line.lane.priority == lane.priority
                && awake.entry.line.lane.namespace == lane.namespace
        });
        of_lane.map(|awake| awake.turn.share()).fold(rank, u64::max)
    }

    /// Has every evaluation looked at again, after a change that the state does not show.
    pub fn rewind(&mut self) {
        self.lines.rewind();
    }

    /// Looks at the evaluations whose time has come.
    pub fn tick(&mut self, now: Timestamp) {
        if self.next_deadline().is_some_and(|at| at <= now) {
            self.deadlines.retain(|(at, _)| *at > now);
            self.lines.rewind();
        }
    }

    /// Forgets old openings of limits for which nobody waits.
    pub fn prune(&mut self, now: Timestamp) {
        let demands = self.lines.demands().chain(self.awake.values().map(|awake| &awake.demand));
        let awaited: BTreeSet<_> = demands.map(|demand| &demand.eval.quota).collect();
        self.openings.forget_old_limits(now, |name| awaited.contains(name));
    }

    /// Returns the next time at which [`Self::tick`] has work.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines.first().map(|(at, _)| *at)
    }

    /// Returns the number of evaluations that wait, and are not being tried.
    #[must_use]
    pub fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Whether none waits or is being tried.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty() && self.awake.is_empty()
    }
}

/// Whether an evaluation was decided after another one. One for many nodes is stored anew whenever it is tried in vain.
fn is_newer(one: &Eval, other: &Eval) -> bool {
    let renewed = !one.nodes.is_empty() || !other.nodes.is_empty();
    let age = |eval: &Eval| (if renewed { eval.snapshot_index } else { 0 }, eval.create_index, eval.id);
    age(one) > age(other)
}

/// The job of an evaluation, and the node that it waits for if that is a system job.
fn slot(eval: &Eval) -> (JobKey, NodeId) {
    (eval.job.clone(), if eval.kind.is_system() { eval.node } else { NodeId::NONE })
}
