//! Holds: the room that is kept for waiting jobs from those behind them in the queue.

use std::sync::Arc;

use model::{Alloc, Eval, EvalStatus, HeldRoom, Hold, Job, JobKey, Precedence, QuotaHold, QuotaUse};

use crate::State;
use crate::columns::Room;

/// The reason why room is held.
#[derive(Debug, Clone, Copy)]
pub enum HoldPurpose<'a> {
    /// A job waits in the queue.
    Queue,
    /// A failed gang starts again with this evaluation.
    GangRestart(&'a Eval),
    /// Instances wait for room at their data, or may need more of it. This poll looks again.
    Data(&'a Eval),
    /// The instance of this allocation will start again at its data.
    Interrupted(&'a Arc<Alloc>),
}

/// A hold that is in force.
#[derive(Debug, Clone, Copy)]
pub struct ActiveHold<'a> {
    /// The job that it is for.
    pub job: &'a Arc<Job>,
    /// That job's place in the queue; the first if the hold guards data.
    pub precedence: Precedence,
    /// The room.
    pub hold: &'a Arc<Hold>,
    /// What it is for.
    pub purpose: HoldPurpose<'a>,
}

impl ActiveHold<'_> {
    /// Whether its job waits in the queue for it.
    #[must_use]
    pub const fn is_queued(&self) -> bool {
        matches!(self.purpose, HoldPurpose::Queue)
    }

    /// Whether it is for instances whose data is on its nodes.
    #[must_use]
    pub const fn guards_data(&self) -> bool {
        matches!(self.purpose, HoldPurpose::Data(_) | HoldPurpose::Interrupted(_))
    }
}

/// A hold on a quota that is in force.
#[derive(Debug, Clone, Copy)]
pub struct ActiveQuotaHold<'a> {
    /// The job that it is for.
    pub job: &'a Job,
    /// That job's place in the queue.
    pub precedence: Precedence,
    /// The name of the quota.
    pub quota: &'a str,
    /// The hold.
    pub hold: &'a Arc<QuotaHold>,
    /// Its amounts.
    pub wanted: &'a QuotaUse,
}

impl State {
    /// Returns the place in the queue of a job whose evaluation has `priority`. A service that lacks an instance with data has
    /// that of its first version, so that a repair or a revert does not wait for a backlog.
    #[must_use]
    pub fn precedence(&self, job: &Job, priority: u8) -> Precedence {
        let mut precedence = Precedence::of(job, priority);
        if job.create_index < job.job_modify_index && !self.down_instances(job).is_empty() {
            precedence.age.0 = job.create_index;
        }
        precedence
    }

    /// Returns the holds on quotas that are in force.
    pub fn quota_holds(&self) -> impl Iterator<Item = ActiveQuotaHold<'_>> {
        let evals = self.holding_evals.iter().filter(|_| self.config.queue().holds);
        evals.filter_map(|id| {
            let eval = self.eval(*id)?;
            let (hold, job) = (eval.quota_hold.as_ref()?, self.job(&eval.job)?);
            (hold.job_modify_index == job.job_modify_index && !job.stop).then_some(ActiveQuotaHold {
                job,
                precedence: self.precedence(job, eval.priority),
                quota: &self.quota_of(&job.namespace)?.spec.name,
                hold,
                wanted: hold.wanted.as_ref()?,
            })
        })
    }

    /// Returns the holds that are in force. One for an earlier version of its job is not, unless it guards data: that lasts as long as
    /// its instances wait, whatever the version and the settings of the queue.
    pub fn holds(&self) -> impl Iterator<Item = ActiveHold<'_>> {
        let of_evals = self.holding_evals.iter().filter_map(|id| self.hold_of(self.eval(*id)?));
        of_evals.chain(self.holds_of_interrupted())
    }

    /// Returns the poll of a job whose hold is in force, and that hold.
    #[must_use]
    pub fn data_hold(&self, job: &JobKey) -> Option<(&Eval, &Arc<Hold>)> {
        self.open_evals_of_job(job).filter_map(|eval| self.hold_of(eval)).find_map(|held| {
            match held.purpose {
                HoldPurpose::Data(poll) => Some((poll, held.hold)),
                HoldPurpose::Queue | HoldPurpose::GangRestart(_) | HoldPurpose::Interrupted(_) => None,
            }
        })
    }

    fn hold_of<'a>(&'a self, eval: &'a Eval) -> Option<ActiveHold<'a>> {
        let hold = eval.hold.as_ref().filter(|hold| !hold.nodes.is_empty())?;
        let job = self.job(&eval.job).filter(|job| !job.stop)?;
        let purpose = if eval.status == EvalStatus::Blocked {
            HoldPurpose::Queue
        } else if eval.is_poll() {
            let held =
                ActiveHold { job, precedence: Precedence::FIRST, hold, purpose: HoldPurpose::Data(eval) };
            return self.still_waits(eval, hold).then_some(held);
        } else {
            HoldPurpose::GangRestart(eval)
        };
        let is_in_force = hold.job_modify_index == job.job_modify_index && self.config.queue().holds;
        is_in_force.then(|| ActiveHold {
            job,
            precedence: self.precedence(job, eval.priority),
            hold,
            purpose,
        })
    }

    /// Whether the wait that a poll holds room for goes on, and no later poll has taken it over.
    fn still_waits(&self, poll: &Eval, hold: &Hold) -> bool {
        let open = || self.open_evals_of_job(&poll.job);
        let is_later = |other: &Arc<Eval>| {
            other.is_poll() && other.hold.is_some() && other.create_index > poll.create_index
        };
        let mut there = hold.nodes.iter().flat_map(|room| self.allocs_on_node(room.node));
        // An instance that has yet to get its turn in a deployment is in no queue.
        let is_deploying =
            || self.latest_deployment(&poll.job).is_some_and(|latest| latest.status.is_active());
        (open().any(|eval| eval.wait_until.is_never()) || is_deploying())
            && !open().any(is_later)
            && !there.any(|alloc| alloc.create_index > poll.create_index && alloc.job_key() == poll.job)
    }

    /// Returns the CPU, memory, disk and bandwidth of held room beyond what the allocations that it awaits will return.
    #[must_use]
    pub fn beyond_awaited(&self, room: &HeldRoom) -> [u64; 4] {
        let awaited =
            room.awaited.iter().filter_map(|id| self.alloc(*id)).filter(|alloc| !alloc.client_terminal());
        let returned = awaited.fold(Room::default(), |sum, alloc| sum.plus(&Room::of_alloc(alloc)));
        [
            (room.cpu_mhz, returned.cpu_mhz),
            (room.memory_mb, returned.memory_mb),
            (room.disk_mb, returned.disk_mb),
            (room.mbits, returned.mbits),
        ]
        .map(|(held, returned)| held.saturating_sub(returned.unsigned_abs().into()))
    }

    /// Updates the index of holds for an evaluation that is stored.
    pub(super) fn index_hold(&mut self, eval: &Eval) {
        let holds = eval.hold.as_ref().is_some_and(|hold| !hold.nodes.is_empty())
            || eval.quota_hold.as_ref().is_some_and(|hold| hold.wanted.is_some());
        if holds && !eval.status.is_terminal() {
            self.holding_evals.insert(eval.id);
        } else if self.holding_evals.contains(&eval.id) {
            self.holding_evals.remove(&eval.id);
        }
    }
}
