//! Decides which evaluation a worker gets next, and what happens when it does not answer.
//!
//! ```text
//!              wait_until                      dequeue                 ack
//!  enqueue ──▶ delayed ──────▶ ready ─────────────────▶ outstanding ──────▶ gone
//!     │                       ▲  ▲ ▲                         │
//!     │ job is busy           │  │ └── delay (1 s, 20 s, …) ─┤ nack, or 60 s of silence
//!     └─────▶ pending ────────┘  │                           ▼ third time
//!               │   best one, on ack                       failed (follow-up after 1 to 6 minutes)
//!               └── the others, on ack ──▶ cancelable
//! ```
//!
//! One that waits for its time is never overtaken, also when it was due already by a clock that was set back since. Nor is a delayed
//! replacement, since no other evaluation can end the wait for a client's own stop.
//!
//! An evaluation whose last delivery ended in a panic is quarantined: given up for good, without a follow-up.
//!
//! Of one job at most one evaluation is ready or outstanding, so that no two workers plan the same job.
//! Priority is strict: a higher one always goes first, then those from the queue, then the older one ([`Turn`]).
//! Limits: [`BrokerOptions::capacity`] evaluations are tracked; those beyond it stay in the state as pending
//! and are fetched again when there is room ([`EvalBroker::has_forgotten`]).

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Eval, EvalId, JobKey, JobKind, Name, Nanos, QueueRole, Timestamp};

pub use crate::delivery::{BrokerOptions, Delivery, GivenUp, Nacked, Progress, TokenError};
use crate::token::{Token, TokenSource};
use crate::turn::{QueuedEval, Turn};

/// The most times that an evaluation is sent back. Only workers that do not know [`QueueRole::Yield`] come near it.
const MAX_POSTPONED: u8 = 64;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum QueueState {
    Delayed(Timestamp),
    Ready,
    Pending,
    Outstanding { token: Token, deadline: Timestamp, progress: Progress },
}

#[derive(Debug)]
struct Tracked {
    eval: Arc<Eval>,
    turn: Turn,
    postponed: u8,
    place: QueueState,
    deliveries: u32,
    /// Came again while it was outstanding: enqueue that one on ack.
    again: Option<QueuedEval>,
}

/// Highest priority first, then the newest.
type PendingKey = (Reverse<u8>, Reverse<u64>, EvalId);

#[derive(Debug, Default)]
struct JobSlot {
    /// The one that is ready or outstanding.
    active: Option<EvalId>,
    pending: BTreeSet<PendingKey>,
}

/// The machine. Does nothing while paused but take evaluations in.
#[derive(Debug)]
pub struct EvalBroker {
    options: BrokerOptions,
    paused: bool,
    forgotten: bool,
    tokens: TokenSource,
    tracked: BTreeMap<EvalId, Tracked>,
    jobs: BTreeMap<JobKey, JobSlot>,
    ready: BTreeMap<JobKind, BTreeSet<Turn>>,
    outstanding: usize,
    /// New evaluations that are [`Progress::Planning`] on this server.
    planning: BTreeSet<Turn>,
    delayed: BTreeSet<(Timestamp, EvalId)>,
    deadlines: BTreeSet<(Timestamp, EvalId)>,
    failed: Vec<GivenUp>,
    cancelable: Vec<Arc<Eval>>,
}

impl EvalBroker {
    /// An empty broker whose tokens follow from `seed`.
    #[must_use]
    pub fn new(options: BrokerOptions, seed: u64) -> Self {
        Self {
            options,
            paused: false,
            forgotten: false,
            tokens: TokenSource::new(seed),
            tracked: BTreeMap::new(),
            jobs: BTreeMap::new(),
            ready: BTreeMap::new(),
            outstanding: 0,
            planning: BTreeSet::new(),
            delayed: BTreeSet::new(),
            deadlines: BTreeSet::new(),
            failed: Vec::new(),
            cancelable: Vec::new(),
        }
    }

    /// Takes a new evaluation in; one that is known already is not taken twice.
    pub fn enqueue(&mut self, now: Timestamp, eval: Arc<Eval>) {
        self.take_in(now, QueuedEval::new(eval));
    }

    /// Takes an evaluation in that may have waited before.
    pub fn take_in(&mut self, now: Timestamp, queued: QueuedEval) {
        let (id, until) = (queued.eval.id, queued.eval.wait_until);
        if let Some(known) = self.tracked.get_mut(&id) {
            if matches!(known.place, QueueState::Outstanding { .. })
                && known.eval.modify_index < queued.eval.modify_index
            {
                known.again = Some(queued);
            }
            return;
        }
        if self.tracked.len() >= self.options.capacity && !queued.turn.is_from_queue() {
            self.forgotten = true;
            return;
        }
        let QueuedEval { eval, turn, postponed } = queued;
        let place = QueueState::Pending;
        let tracked = Tracked { eval, turn, postponed, place, deliveries: 0, again: None };
        self.tracked.insert(id, tracked);
        if is_early(now, until) {
            self.delay(id, until);
        } else {
            self.make_ready(id);
        }
    }

    /// Returns the place and kind of the best ready evaluation of one of `kinds`.
    #[must_use]
    pub fn peek(&self, kinds: &[JobKind]) -> Option<(Turn, JobKind)> {
        kinds.iter().filter_map(|kind| Some((*self.ready.get(kind)?.first()?, *kind))).min()
    }

    /// Hands out the best ready evaluation of one of `kinds`.
    pub fn dequeue(&mut self, now: Timestamp, kinds: &[JobKind]) -> Option<Delivery> {
        if self.paused {
            return None;
        }
        let (key, _) = self.peek(kinds)?;
        let token = self.tokens.next_token();
        let deadline = now + self.options.nack_timeout;
        let tracked = self.tracked.get_mut(&key.id()).expect("what is ready is tracked");
        tracked.place = QueueState::Outstanding { token, deadline, progress: Progress::Planning };
        tracked.deliveries += 1;
        let eval = Arc::clone(&tracked.eval);
        self.forget_ready(eval.kind, &key);
        self.deadlines.insert((deadline, eval.id));
        self.outstanding += 1;
        let wait_index = eval.modify_index;
        Some(Delivery { eval, token, wait_index })
    }

    /// The evaluation is done: its job's best waiting one becomes ready, the others can be cancelled.
    ///
    /// # Errors
    /// The worker lost the evaluation before.
    pub fn ack(&mut self, now: Timestamp, id: EvalId, token: Token) -> Result<(), TokenError> {
        self.check(id, token)?;
        let tracked = self.release(id).expect("an outstanding evaluation is tracked");
        let key = tracked.eval.job.clone();
        self.vacate(&key, id);
        if let Some(again) = tracked.again {
            self.take_in(now, again);
        }
        self.promote(now, &key);
        Ok(())
    }

    /// Returns the stage of an evaluation; none if it is not tracked.
    #[must_use]
    pub fn progress(&self, id: EvalId) -> Option<Progress> {
        self.tracked.get(&id).map(|tracked| match tracked.place {
            QueueState::Ready if !self.paused => Progress::Ready,
            QueueState::Outstanding { progress, .. } => progress,
            QueueState::Ready | QueueState::Delayed(_) | QueueState::Pending => Progress::Stalled,
        })
    }

    /// Notes that a worker of this server has taken a new evaluation. Nobody waits for other servers, which may be gone.
    pub fn plans_here(&mut self, turn: Turn) {
        self.planning.extend((!turn.is_from_queue()).then_some(turn));
    }

    /// Whether a new evaluation that comes before `turn` is still being planned on this server.
    #[must_use]
    pub fn is_planning_before(&self, turn: Turn) -> bool {
        self.planning.first().is_some_and(|first| *first < turn)
    }

    /// The place of an evaluation; none if it is not tracked.
    #[must_use]
    pub fn turn(&self, id: EvalId) -> Option<Turn> {
        self.tracked.get(&id).map(|tracked| tracked.turn)
    }

    /// Records the stage of an outstanding evaluation.
    pub fn set_progress(&mut self, id: EvalId, stage: Progress) {
        let Some(Tracked { turn, place: QueueState::Outstanding { progress, .. }, .. }) =
            self.tracked.get_mut(&id)
        else {
            return;
        };
        *progress = stage;
        if stage != Progress::Planning {
            self.planning.remove(turn);
        }
    }

    /// Has an outstanding evaluation come again once its worker is done with it, unless it did too often. A new one that is
    /// sent back a second time comes again only to join the queue.
    pub fn postpone(&mut self, id: EvalId) -> bool {
        let Some(tracked) = self.tracked.get_mut(&id).filter(|tracked| tracked.postponed < MAX_POSTPONED)
        else {
            return false;
        };
        let Tracked { turn, postponed, .. } = *tracked;

        let mut eval = Arc::clone(&tracked.eval);
        if postponed > 0 && !turn.is_from_queue() {
            Arc::make_mut(&mut eval).role = Some(QueueRole::Yield);
        }
        tracked.again.get_or_insert(QueuedEval { eval, turn, postponed: postponed + 1 });
        true
    }

    /// The worker gives the evaluation back, perhaps because the scheduler panicked: it is delivered again after a
    /// delay, or given up.
    ///
    /// # Errors
    /// The worker lost the evaluation before.
    pub fn nack(
        &mut self,
        now: Timestamp,
        id: EvalId,
        token: Token,
        panic: Option<Name>,
    ) -> Result<Nacked, TokenError> {
        self.check(id, token)?;
        Ok(self.return_eval(now, id, panic))
    }

    /// Checks that `token` owns `id`.
    ///
    /// # Errors
    /// It does not.
    pub fn check(&self, id: EvalId, token: Token) -> Result<(), TokenError> {
        match self.tracked.get(&id).map(|tracked| tracked.place) {
            Some(QueueState::Outstanding { token: held, .. }) if held == token => Ok(()),
            Some(QueueState::Outstanding { .. }) => Err(TokenError::OtherToken(id)),
            Some(QueueState::Delayed(_) | QueueState::Ready | QueueState::Pending) | None => {
                Err(TokenError::NotOutstanding(id))
            }
        }
    }

    /// Stops the nack timer of an evaluation whose plan is queued (`true`), or starts it anew.
    pub fn hold(&mut self, now: Timestamp, id: EvalId, hold: bool) {
        let timeout = self.options.nack_timeout;
        let Some(tracked) = self.tracked.get_mut(&id) else { return };
        let QueueState::Outstanding { deadline, .. } = &mut tracked.place else { return };
        self.deadlines.remove(&(*deadline, id));
        if !hold {
            *deadline = now + timeout;
            self.deadlines.insert((*deadline, id));
        }
    }

    /// Moves what is due: delayed evaluations, and those of silent workers.
    pub fn tick(&mut self, now: Timestamp) {
        while let Some(&(at, id)) = self.delayed.first() {
            if at > now {
                break;
            }
            self.delayed.pop_first();
            self.make_ready(id);
        }
        while let Some(&(at, id)) = self.deadlines.first() {
            if at > now {
                break;
            }
            self.return_eval(now, id, None);
        }
    }

    /// Returns the next time at which [`Self::tick`] has work.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Timestamp> {
        let delayed = self.delayed.first().map(|entry| entry.0);
        let silent = self.deadlines.first().map(|entry| entry.0);
        delayed.into_iter().chain(silent).min()
    }

    /// Forgets an evaluation that needs no worker any more; one that a worker has stays its own until it answers.
    pub fn discard(&mut self, now: Timestamp, id: EvalId) {
        let Some(place) = self.tracked.get(&id).map(|tracked| tracked.place) else { return };
        if matches!(place, QueueState::Outstanding { .. }) {
            return;
        }
        let Some(tracked) = self.release(id) else { return };
        let key = tracked.eval.job.clone();
        match place {
            QueueState::Delayed(until) => {
                self.delayed.remove(&(until, id));
            }
            QueueState::Ready => self.forget_ready(tracked.eval.kind, &tracked.turn),
            QueueState::Pending => {
                if let Some(slot) = self.jobs.get_mut(&key) {
                    slot.pending.remove(&pending_key(&tracked.eval));
                }
            }
            QueueState::Outstanding { .. } => {}
        }
        self.vacate(&key, id);
        self.promote(now, &key);
    }

    /// Stops or resumes handing out.
    pub const fn pause(&mut self, paused: bool) {
        self.paused = paused;
    }

    /// Evaluations that were overtaken by a newer one of their job, at most `limit`.
    pub fn take_cancelable(&mut self, limit: usize) -> Vec<Arc<Eval>> {
        let count = self.cancelable.len().min(limit);
        self.cancelable.drain(..count).collect()
    }

    /// Evaluations that were delivered too often.
    pub fn take_failed(&mut self) -> Vec<GivenUp> {
        std::mem::take(&mut self.failed)
    }

    /// Evaluations that wait for a worker now.
    #[must_use]
    pub fn ready_count(&self) -> usize {
        self.ready.values().map(BTreeSet::len).sum()
    }

    /// Whether nothing is handed out.
    #[must_use]
    pub const fn is_paused(&self) -> bool {
        self.paused
    }

    /// Evaluations that are with workers.
    #[must_use]
    pub const fn outstanding_count(&self) -> usize {
        self.outstanding
    }

    /// Evaluations tracked, wherever they are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.tracked.len()
    }

    /// Whether nothing is tracked.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.tracked.is_empty()
    }

    /// Whether evaluations were left in the state for lack of room, and half of the room is free now.
    /// Asking clears it: the caller enqueues every pending evaluation of the state again.
    pub fn has_forgotten(&mut self) -> bool {
        let fetch = self.forgotten && self.tracked.len() <= self.options.capacity / 2;
        if fetch {
            self.forgotten = false;
        }
        fetch
    }

    fn make_ready(&mut self, id: EvalId) {
        let Some(tracked) = self.tracked.get_mut(&id) else { return };
        let eval = Arc::clone(&tracked.eval);
        let slot = self.jobs.entry(eval.job.clone()).or_default();
        if slot.active.is_some_and(|active| active != id) {
            tracked.place = QueueState::Pending;
            slot.pending.insert(pending_key(&eval));
            return;
        }
        slot.active = Some(id);
        tracked.place = QueueState::Ready;
        self.ready.entry(eval.kind).or_default().insert(tracked.turn);
    }

    fn delay(&mut self, id: EvalId, until: Timestamp) {
        if let Some(tracked) = self.tracked.get_mut(&id) {
            tracked.place = QueueState::Delayed(until);
            self.delayed.insert((until, id));
        }
    }

    fn forget_ready(&mut self, kind: JobKind, turn: &Turn) {
        if let Some(set) = self.ready.get_mut(&kind) {
            set.remove(turn);
        }
    }

    fn release(&mut self, id: EvalId) -> Option<Tracked> {
        let tracked = self.tracked.remove(&id)?;
        self.planning.remove(&tracked.turn);
        if let QueueState::Outstanding { deadline, .. } = tracked.place {
            self.deadlines.remove(&(deadline, id));
            self.outstanding -= 1;
        }
        Some(tracked)
    }

    fn return_eval(&mut self, now: Timestamp, id: EvalId, panic: Option<Name>) -> Nacked {
        let mut tracked = self.release(id).expect("an outstanding evaluation is tracked");
        let key = tracked.eval.job.clone();
        if tracked.deliveries >= self.options.delivery_limit {
            self.vacate(&key, id);
            self.failed.push(GivenUp { eval: tracked.eval, panic });
            self.promote(now, &key);
            return Nacked::Failed;
        }
        let later = i64::from(tracked.deliveries.saturating_sub(1));
        let delay = if later == 0 {
            self.options.first_delay
        } else {
            Nanos(self.options.later_delay.0.saturating_mul(later))
        };
        if let Some(newer) = tracked.again.take() {
            (tracked.eval, tracked.turn) = (newer.eval, newer.turn);
        }
        let until = now + delay;
        // The job stays taken: the order of its evaluations must not depend on a worker's failure.
        self.tracked.insert(id, tracked);
        self.delay(id, until);
        Nacked::Again(until)
    }

    fn vacate(&mut self, key: &JobKey, id: EvalId) {
        if let Some(slot) = self.jobs.get_mut(key)
            && slot.active == Some(id)
        {
            slot.active = None;
        }
    }

    /// Makes the best waiting evaluation of a free job ready; the others are overtaken by it.
    fn promote(&mut self, now: Timestamp, key: &JobKey) {
        let Some(slot) = self.jobs.get_mut(key) else { return };
        if slot.active.is_some() {
            return;
        }
        let best = slot.pending.pop_first();
        let overtaken = std::mem::take(&mut slot.pending);
        if best.is_none() {
            self.jobs.remove(key);
        }
        for (_, _, id) in overtaken {
            let Some(Tracked { eval, .. }) = self.tracked.get(&id) else { continue };
            if is_early(now, eval.wait_until) || eval.is_delayed_replacement() {
                self.delay(id, eval.wait_until);
            } else if let Some(tracked) = self.release(id) {
                self.cancelable.push(tracked.eval);
            }
        }
        if let Some((_, _, id)) = best {
            self.make_ready(id);
        }
    }
}

/// Whether an evaluation still waits for its time.
fn is_early(now: Timestamp, wait_until: Timestamp) -> bool {
    !wait_until.is_never() && wait_until > now
}

fn pending_key(eval: &Eval) -> PendingKey {
    (Reverse(eval.priority), Reverse(eval.modify_index), eval.id)
}
