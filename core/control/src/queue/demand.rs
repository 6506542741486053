//! The demand of a blocked evaluation: what it waits for, and whether another try could give it that.
//!
//! Limits: the checks here may promise a try that fails, but never rule out one that would succeed.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use model::{
    Eval, EvalTrigger, GroupAsk, Job, JobKey, JobKind, Nanos, Precedence, Share, TaskGroup, Timestamp,
};
use state::State;
use state::columns::Room;

use super::holders::{Holders, has_hold, lacks_slot};
use super::openings::{Openings, Supply, Vacancy};

/// The wait of an evaluation that was blocked because its plans kept colliding with others.
const CONFLICT_RETRY: Nanos = Nanos::from_mins(1);

/// The cluster as demands are compared with it.
pub(super) struct Outlook<'a> {
    pub(super) state: &'a State,
    pub(super) now: Timestamp,
    pub(super) openings: &'a mut Openings,
    pub(super) holders: &'a Holders,
}

/// The reason for another try.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Chance {
    /// Something has changed in its favour.
    Opening,
    /// Nothing has, but it is at the head of its queue and may get a hold.
    Hold,
}

/// The last try as the head of the queue.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct HeadTry {
    pub(super) index: u64,
    /// Whether it would not fit after all batch work has ended.
    pub(super) is_hopeless: bool,
    /// Whether that may be for the holds of jobs ahead of it.
    pub(super) was_behind_hold: bool,
}

/// The demand of one evaluation, or of all in its line.
#[derive(Debug, Clone)]
pub(super) struct Demand {
    pub(super) eval: Arc<Eval>,
    pub(super) kind: JobKind,
    /// The least that one of its missing allocations takes of each resource.
    need: Supply,
    /// The number of allocations that have to fit at once.
    members: u64,
    job_priority: i64,
    /// That of the missing group that ends soonest. Other groups of the job may finish while it waits.
    longest_stay: Option<Nanos>,
    /// False for a job that may replace its own allocations, and so need less room than it asks for.
    needs_free_room: bool,
    /// False for a job that may be exempt from holds.
    respects_holds: bool,
    /// Whether nothing but a quota or a concurrency limit is known to be in its way.
    awaits_only_limit: bool,
    /// Whether anything but an opening of a node may give it a chance. For most it spares a look at the evaluation.
    is_special: bool,
    /// The newest index at which it is known to have found no room.
    pub(super) tried: u64,
    pub(super) head_try: HeadTry,
}

impl Demand {
    pub(super) fn new(state: &State, job: &Job, eval: Arc<Eval>) -> Self {
        let has_allocs = state.allocs_of_job(&eval.job).next().is_some();
        let missing = job
            .task_groups
            .iter()
            .filter(|group| eval.failed.is_empty() || eval.failed.contains_key(group.name.as_str()));
        let is_over_quota = |metric: &model::AllocMetric| !metric.pass.quota_exhausted.is_empty();

        Self {
            kind: eval.kind,
            members: missing.clone().map(|group| members_of(state, job, group)).min().unwrap_or(1),
            need: missing
                .clone()
                .map(need_of)
                .reduce(|least, next| least.combine(&next, Ord::min))
                .unwrap_or_default(),
            job_priority: job.priority,
            longest_stay: missing.filter_map(TaskGroup::longest_stay).min(),
            needs_free_room: !eval.kind.is_system() && (job.version == 0 || !has_allocs),
            respects_holds: eval.kind == JobKind::Batch || !has_allocs,
            awaits_only_limit: !eval.quota.is_empty()
                && !eval.kind.is_system()
                && eval.failed.values().all(is_over_quota),
            is_special: !eval.quota.is_empty()
                || eval.awaits_csi
                || eval.hold.is_some()
                || eval.trigger == EvalTrigger::MaxPlanAttempts,
            tried: eval.snapshot_index,
            head_try: HeadTry::default(),
            eval,
        }
    }

    /// Returns a hash that is equal for demands which want the same nodes and devices, whatever else they ask for. None if more
    /// than free room decides on its chances.
    pub(super) fn family(&self) -> Option<u64> {
        let Eval { class_eligibility, escaped, .. } = &*self.eval;
        (self.needs_free_room && !self.is_special).then(|| {
            let mut hasher = DefaultHasher::new();
            (
                self.kind,
                class_eligibility,
                escaped,
                self.need.devices,
                self.need.share.millionths(),
                self.members,
            )
                .hash(&mut hasher);
            hasher.finish()
        })
    }

    /// Returns a demand that has a chance whenever this one has, or another of its family.
    pub(super) fn least_with(&self, other: Option<Self>) -> Self {
        // It belongs to no job, since a job's own hold would not bind it.
        let nameless = || Arc::new(Eval { job: JobKey::new("", ""), ..Eval::clone(&self.eval) });
        let other = other.unwrap_or_else(|| Self { eval: nameless(), ..*self });
        Self {
            eval: if self.eval.snapshot_index < other.eval.snapshot_index { nameless() } else { other.eval },
            need: self.need.combine(&other.need, Ord::min),
            job_priority: self.job_priority.max(other.job_priority),
            longest_stay: self.longest_stay.into_iter().chain(other.longest_stay).min(),
            respects_holds: self.respects_holds && other.respects_holds,
            tried: self.tried.min(other.tried),
            head_try: HeadTry::default(),
            ..*self
        }
    }

    /// Returns the time at which its chances change by themselves.
    pub(super) fn deadline(&self, state: &State) -> Option<Timestamp> {
        let limit = state.config.queue().hold_limit;
        let of_hold = self
            .eval
            .hold
            .as_ref()
            .map(|hold| if hold.nodes.is_empty() { hold.renewable(limit) } else { hold.expires(limit) });
        [of_hold, self.quota_hold_expiry(state), self.conflict_retry()].into_iter().flatten().min()
    }

    fn quota_hold_expiry(&self, state: &State) -> Option<Timestamp> {
        let hold = self.eval.quota_hold.as_ref().filter(|hold| hold.wanted.is_some())?;
        Some(hold.expires(state.config.queue().hold_limit))
    }

    fn conflict_retry(&self) -> Option<Timestamp> {
        (self.eval.trigger == EvalTrigger::MaxPlanAttempts).then(|| self.eval.modify_time + CONFLICT_RETRY)
    }

    /// Returns the reason for trying it again, if there is one. Openings that are of no use count as tried.
    pub(super) fn chance(&mut self, outlook: &mut Outlook<'_>, precedence: Precedence) -> Option<Chance> {
        if (self.is_special && self.has_special_chance(outlook, precedence))
            || self.could_use(outlook, precedence, |_| true)
        {
            return Some(Chance::Opening);
        }

        self.tried = self.tried.max(outlook.openings.of_nodes());
        self.wants_hold(outlook, precedence).then_some(Chance::Hold)
    }

    fn has_special_chance(&self, outlook: &Outlook<'_>, precedence: Precedence) -> bool {
        let Outlook { state, now, holders, ref openings } = *outlook;
        let has_expired = || {
            self.eval.hold.as_ref().is_some_and(|hold| now >= hold.expires(state.config.queue().hold_limit))
        };
        let hold_is_stale = || {
            has_expired() || openings.reshaped > self.tried || !holders.leave_room_for(&self.eval, precedence)
        };
        let quota_expiry = self.quota_hold_expiry(state);

        self.has_open_limit(openings)
            || (self.eval.awaits_csi && openings.csi > self.tried)
            || self.conflict_retry().is_some_and(|at| now >= at)
            || quota_expiry
                .is_some_and(|at| now >= at || openings.reshaped.max(openings.narrowed) > self.tried)
            || (has_hold(&self.eval) && hold_is_stale())
            || ((has_hold(&self.eval) || quota_expiry.is_some()) && lacks_slot(state, &self.eval.job))
    }

    /// Whether the quota or concurrency limit that it waits for has opened.
    pub(super) fn has_open_limit(&self, openings: &Openings) -> bool {
        self.is_special && openings.of_limit(&self.eval.quota) > self.tried
    }

    /// Whether it could use a node that has opened since its last try, among those that `is_meant`.
    pub(super) fn could_use(
        &self,
        outlook: &mut Outlook<'_>,
        precedence: Precedence,
        is_meant: impl Fn(&Vacancy) -> bool,
    ) -> bool {
        let Outlook { state, now, holders, .. } = *outlook;
        let own_hold = self
            .is_special
            .then(|| self.eval.hold.as_deref())
            .flatten()
            .filter(|hold| !hold.nodes.is_empty());
        // Any change of a held node may change the start, or make another node the better one.
        let is_held = |vacancy: &Vacancy| own_hold.is_some_and(|hold| hold.on(vacancy.node).is_some());

        let binds = |position: usize| {
            let holder = &holders.all[position];
            self.respects_holds
                && holders.binds(holder, &self.eval, precedence)
                && !holder.hold.allows_backfill(now, self.longest_stay)
        };
        let may_preempt = |vacancy: &Vacancy| {
            scheduler::may_evict(&state.config, self.kind, self.job_priority, vacancy.lowest_priority)
        };
        let supply = |vacancy: &Vacancy| {
            let binding = vacancy.beside_holds.iter().filter(|(holder, _)| binds(*holder));
            binding.fold(vacancy.free, |least, (_, left)| least.combine(left, Ord::min))
        };
        let has_room =
            |vacancy: &Vacancy| vacancy.free.covers(&self.need) && supply(vacancy).covers(&self.need);
        let is_of_use = |vacancy: &Vacancy| {
            (!self.needs_free_room || is_held(vacancy) || has_room(vacancy) || may_preempt(vacancy))
                && is_meant(vacancy)
                && self.is_eligible(vacancy)
        };

        if self.awaits_only_limit || !outlook.openings.after(state, holders, self.tried).iter().any(is_of_use)
        {
            return false;
        }
        // A holder can use room for a single member, by moving its hold there.
        if self.members <= 1 || !self.needs_free_room || own_hold.is_some() {
            return true;
        }

        let nodes = outlook.openings.all(state, holders);
        if scheduler::may_evict(&state.config, self.kind, self.job_priority, i64::MIN)
            && nodes.iter().any(may_preempt)
        {
            return true;
        }
        let nodes = nodes.iter().take_while(|vacancy| vacancy.free.devices >= self.need.devices);
        let mut fitting = 0;
        nodes.filter(|vacancy| has_room(vacancy) && self.is_eligible(vacancy)).any(|vacancy| {
            fitting = supply(vacancy).count(&self.need).saturating_add(fitting);
            fitting >= self.members
        })
    }

    fn is_eligible(&self, vacancy: &Vacancy) -> bool {
        let eval = &self.eval;
        if eval.kind.is_system() && !(eval.node.is_none() && eval.nodes.is_empty()) {
            return eval.node == vacancy.node || eval.nodes.contains(vacancy.node);
        }

        match eval.class_eligibility.get(&vacancy.class) {
            Some(is_eligible) => *is_eligible || eval.escaped,
            // A node that was there and that the scheduler did not see is in another pool or datacenter.
            None => eval.class_eligibility.is_empty() || vacancy.changed > eval.snapshot_index,
        }
    }

    /// Whether it is at the head of its queue, and so may have a hold.
    pub(super) fn is_head(&self, outlook: &Outlook<'_>, precedence: Precedence) -> bool {
        outlook.state.config.queue().holds
            && !self.kind.is_system()
            && outlook.holders.leave_room_for(&self.eval, precedence)
    }

    /// Whether it is the head and has yet to ask for its hold.
    pub(super) fn wants_hold(&self, outlook: &mut Outlook<'_>, precedence: Precedence) -> bool {
        let limit = outlook.state.config.queue().hold_limit;
        let may_renew = || {
            self.eval
                .hold
                .as_ref()
                .is_none_or(|hold| hold.nodes.is_empty() && outlook.now >= hold.renewable(limit))
        };
        let is_hopeless = self.head_try.is_hopeless
            && self.head_try.index >= outlook.openings.reshaped
            && (!self.head_try.was_behind_hold || outlook.holders.is_behind(&self.eval, precedence));

        !is_hopeless
            && self.is_head(outlook, precedence)
            && self.eval.quota.is_empty()
            && may_renew()
            && self.eval.class_eligibility.values().any(|is_eligible| *is_eligible)
            && (is_making_room(outlook.state)
                || outlook
                    .openings
                    .largest_batch_node(outlook.state)
                    .is_some_and(|largest| largest.covers(&self.need)))
    }
}

/// Whether a rebalance is moving services out of some job's way. The demand of a family does not know whether that is one of its own.
fn is_making_room(state: &State) -> bool {
    state.running_rebalance().is_some_and(|rebalance| rebalance.goal.job().is_some())
}

/// Returns the fewest allocations with which a group can start: more than one only for a gang of which nothing runs.
fn members_of(state: &State, job: &Job, group: &TaskGroup) -> u64 {
    let is_idle = || state.allocs_of_job(&job.key()).all(|alloc| alloc.is_terminal());
    job.gang_of(&group.name).filter(|_| is_idle()).map_or(1, |gang| gang.min().into())
}

fn need_of(group: &TaskGroup) -> Supply {
    let ask = GroupAsk::of(group);
    let whole = group.device_asks().filter(|ask| ask.per_instance() == Share::WHOLE);
    let used = group.device_asks().filter(|ask| ask.count > 0);
    Supply {
        room: Room::of_amounts([ask.cpu_mhz, ask.memory_mb, ask.disk_mb, ask.mbits]),
        devices: whole.map(|ask| ask.count).fold(0, u64::saturating_add),
        share: used.map(|ask| ask.per_instance()).max().unwrap_or_default(),
    }
}
