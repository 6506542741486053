//! Quota of a namespace while a plan grows, or is verified.
//!
//! The same rule decides when a plan is made and when it is committed, so that a quota is never exceeded by a plan.
//! The concurrency limit of a parameterized job is enforced in the same way.

mod kept;
mod lowered;

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{
    Alloc, Job, JobKey, JobKind, LimitKind, Name, PlacementRun, Plan, Quota, QuotaUse, TaskGroup, Timestamp,
};
use state::State;
use state::tables::ActiveQuotaHold;

pub use self::kept::KeptQuota;
use self::kept::OwnParts;
use self::lowered::risks_stable;
use crate::DispatchLimit;
use crate::backfill::longest_stay;

/// The remaining allowance of a quota; without a quota nothing is limited.
#[derive(Debug, Clone)]
pub(crate) struct QuotaLedger<'a> {
    state: &'a State,
    job: JobKey,
    held: Option<QuotaWithUse<'a>>,
    dispatches: Option<DispatchLimit>,
}

fn instance(group: &TaskGroup, heir_of: Option<u32>) -> Option<(Name, u32)> {
    heir_of.map(|index| (Name::from(group.name.as_str()), index))
}

/// Returns the part of `ask` that would take the use beyond a `level`, and the use with the rest of it.
fn beyond(level: &QuotaUse, used: &QuotaUse, ask: &QuotaUse) -> (QuotaUse, QuotaUse) {
    let within = ask.least(&level.without(used));
    let mut taken = used.clone();
    taken.add(&within);
    (ask.without(&within), taken)
}

type Change = fn(&mut QuotaUse, &QuotaUse);

/// A quota with what is used of it.
#[derive(Debug, Clone)]
struct QuotaWithUse<'a> {
    quota: &'a Arc<Quota>,
    used: QuotaUse,
    /// The use without the plan. A plan that adds nothing to that passes even a quota that was lowered below it, unless it
    /// [risks a stable instance](risks_stable).
    before: QuotaUse,
    /// What the job's allocations count that the plan stops, by group and index. Only a successor gets that before they have ended,
    /// since only it waits for them.
    bequests: BTreeMap<(Name, u32), QuotaUse>,
    /// The sum of the holds that the job has to respect, if there are any.
    reserved: Option<QuotaUse>,
    /// The sum of what is kept for the instances of other jobs, if anything is.
    kept: Option<QuotaUse>,
    /// What is kept for the job's own instances that the plan has yet to place.
    kept_own: OwnParts,
    /// The use up to which the job only takes back what it had. Nothing that is kept stands in the way of that, or two instances
    /// could keep each other out of a quota that was lowered.
    entitled: QuotaUse,
}

impl QuotaWithUse<'_> {
    /// Returns the use without what an allocation inherits.
    fn used_beside(&self, group: &TaskGroup, heir_of: Option<u32>) -> QuotaUse {
        let mut used = self.used.clone();
        let bequest = instance(group, heir_of).and_then(|instance| self.bequests.get(&instance));
        bequest.into_iter().for_each(|bequest| used.remove(bequest));
        used
    }

    /// Returns the limits that a request would exceed even if nothing else ran.
    fn exceeded_alone(&self, ask: &QuotaUse) -> Option<Overrun> {
        let limits = self.quota.exceeded(&QuotaUse::default(), ask);
        (!limits.is_empty()).then_some(Overrun { kind: LimitKind::WholeQuota, limits })
    }

    /// Returns the limits that an allocation would exceed beside what is kept. Of each resource, the use may reach the limit less what is
    /// kept for others, or the entitlement if that is more.
    fn exceeded_beside_kept(
        &self,
        group: &TaskGroup,
        heir_of: Option<u32>,
        ask: &QuotaUse,
    ) -> Option<Overrun> {
        if !self.keeps_some() {
            return None;
        }
        let own = instance(group, heir_of).and_then(|instance| self.kept_own.by_instance.get(&instance));
        let mut entitled = self.entitled.clone();
        own.into_iter().for_each(|own| entitled.add(&own.amounts));

        let (growth, mut taken) = beyond(&entitled, &self.used_beside(group, heir_of), ask);
        taken.add(&self.kept_own.binding(own));
        self.kept.iter().for_each(|kept| taken.add(kept));
        self.exceeded_if_held(&taken, &growth, "kept for a service")
    }

    fn exceeded_if_held(&self, taken: &QuotaUse, ask: &QuotaUse, why: &str) -> Option<Overrun> {
        let limits = self.quota.exceeded(taken, ask).into_iter();
        let limits: Vec<Name> =
            limits.map(|limit| format!("{limit}, counting what is {why}").into()).collect();
        (!limits.is_empty()).then_some(Overrun { kind: LimitKind::HeldQuota, limits })
    }

    fn keeps_some(&self) -> bool {
        self.kept.is_some() || !self.kept_own.by_instance.is_empty()
    }
}

/// The limits that a placement would exceed, each with its figures.
#[derive(Debug, Clone)]
pub(crate) struct Overrun {
    pub(crate) kind: LimitKind,
    pub(crate) limits: Vec<Name>,
}

impl<'a> QuotaLedger<'a> {
    /// The quota of a job's namespace as the state has it.
    pub(crate) fn of(state: &'a State, job: &JobKey) -> Self {
        let held = state.quota_of(&job.namespace).filter(|quota| quota.limit().is_some());
        let held = held.map(|quota| {
            let used = state.quota_use(&quota.spec.name);
            QuotaWithUse {
                quota,
                entitled: used.clone(),
                before: used.clone(),
                used,
                bequests: BTreeMap::new(),
                reserved: None,
                kept: None,
                kept_own: OwnParts::default(),
            }
        });
        Self { state, job: job.clone(), held, dispatches: DispatchLimit::awaited_by(state, job) }
    }

    /// Leaves to the jobs that are ahead of `job` what is held for them, unless it can backfill.
    pub(crate) fn respect_holds(&mut self, job: &Job, priority: u8, now: Timestamp) {
        let state = self.state;
        let Some(held) = self.held.as_mut().filter(|_| is_queued_for_quota(state, job)) else { return };
        for ahead in holds_ahead(state, job, priority) {
            if !ahead.hold.allows_backfill(now, longest_stay(state, job)) {
                held.reserved.get_or_insert_default().add(ahead.wanted);
            }
        }
    }

    /// Leaves to services what is kept for them. Only a system job passes that.
    pub(crate) fn respect_kept(&mut self, job: &Job, all: Vec<KeptQuota>) {
        let Some(held) = self.held.as_mut().filter(|_| job.kind() != JobKind::System) else { return };
        let key = job.key();
        let (own, of_others): (Vec<_>, Vec<_>) = all.into_iter().partition(|kept| kept.job == key);
        let grows = own.iter().any(|kept| kept.will_grow);
        for kept in of_others.iter().filter(|kept| !(grows && kept.will_grow)) {
            held.kept.get_or_insert_default().add(&kept.amounts);
        }
        for kept in own {
            // The groups of a job's gang start together.
            if let Some(instance) = kept.instance.clone().filter(|_| job.gang.is_none()) {
                held.kept_own.insert(instance, kept);
            } else {
                held.entitled.add(&kept.amounts);
            }
        }
    }

    /// Lets any instance of the job use what is kept for its own. A finished plan has heeded those, in an order that it does not tell.
    pub(crate) fn pool_own(&mut self) {
        if let Some(held) = &mut self.held {
            let OwnParts { steady, growing, .. } = std::mem::take(&mut held.kept_own);
            held.entitled.add(&steady);
            held.entitled.add(&growing);
        }
    }

    /// Whether some of the quota is held for jobs ahead, or kept for instances.
    pub(crate) fn has_holds(&self) -> bool {
        self.held.as_ref().is_some_and(|held| held.reserved.is_some() || held.keeps_some())
    }

    /// Takes back [`Self::respect_holds`] and [`Self::respect_kept`].
    pub(crate) fn ignore_holds(&mut self) {
        self.pool_own();
        if let Some(held) = &mut self.held {
            (held.reserved, held.kept) = (None, None);
        }
    }

    /// Limits nothing from now on.
    pub(crate) fn lift(&mut self) {
        (self.held, self.dispatches) = (None, None);
    }

    fn reached_limit(&self) -> Option<&DispatchLimit> {
        self.dispatches.as_ref().filter(|limit| limit.is_reached())
    }

    /// Name of the quota; empty without one.
    pub(crate) fn name(&self) -> Name {
        if let Some(limit) = self.reached_limit() {
            return limit.name();
        }
        Name::from(self.held.as_ref().map_or("", |held| held.quota.spec.name.as_str()))
    }

    /// Returns the limits that one more allocation of a group would exceed; none if it may be placed. It gets the quota of the
    /// instance that it is the `heir_of`.
    pub(crate) fn exceeded(&self, group: &TaskGroup, heir_of: Option<u32>) -> Option<Overrun> {
        if let Some(limit) = self.reached_limit() {
            return Some(Overrun { kind: LimitKind::Concurrency, limits: vec![limit.reason()] });
        }
        let held = self.held.as_ref()?;
        let (used, ask) = (held.used_beside(group, heir_of), QuotaUse::of(group));
        let is_risky = |index| risks_stable(self.state, &self.job, (group, index), held.quota, &used);
        let (added, total) = beyond(&held.before, &used, &ask);
        let mut limits = held.quota.exceeded(&total, &added);
        if limits.is_empty() {
            let above_lowered = held.quota.exceeded(&used, &ask);
            if !above_lowered.is_empty() && heir_of.is_some_and(is_risky) {
                limits = above_lowered;
            }
        }
        if !limits.is_empty() {
            return held.exceeded_alone(&ask).or(Some(Overrun { kind: LimitKind::Quota, limits }));
        }

        held.exceeded_beside_kept(group, heir_of, &ask).or_else(|| {
            let mut taken = held.reserved.clone()?;
            taken.add(&used);
            held.kept.iter().for_each(|kept| taken.add(kept));
            held.exceeded_if_held(&taken, &ask, "held for a job ahead")
        })
    }

    /// Returns the limits that such allocations would exceed together.
    pub(crate) fn exceeded_by_all<'g>(
        &self,
        instances: impl Iterator<Item = (&'g TaskGroup, Option<u32>)>,
    ) -> Option<Overrun> {
        let (mut ledger, mut together, mut first) = (self.clone(), QuotaUse::default(), None);
        for (group, heir_of) in instances {
            first = first.or_else(|| ledger.exceeded(group, heir_of));
            ledger.take(group, heir_of);
            together.add(&QuotaUse::of(group));
        }

        let first = first?;
        let held = self.held.as_ref().filter(|_| first.kind != LimitKind::Concurrency);
        held.and_then(|held| held.exceeded_alone(&together)).or(Some(first))
    }

    /// Takes what a new allocation of a group counts.
    pub(crate) fn take(&mut self, group: &TaskGroup, heir_of: Option<u32>) {
        let Some(held) = &mut self.held else { return };
        let mut ask = QuotaUse::of(group);
        if let Some(instance) = instance(group, heir_of) {
            held.bequests.remove(&instance).iter().for_each(|bequest| ask.remove(bequest));
            held.kept_own.remove(&instance).iter().for_each(|kept| held.entitled.add(kept));
        }
        held.used.add(&ask);
    }

    /// Leaves what an allocation counts that the plan stops to its successor.
    pub(crate) fn stop(&mut self, alloc: &Alloc) {
        self.change(alloc, alloc.index, QuotaUse::add, QuotaUse::remove);
    }

    /// Gives back what a stopped allocation of the job counts, as if it had ended.
    pub(crate) fn end(&mut self, alloc: &Alloc) {
        self.unstop(alloc);
        let counts = !alloc.is_terminal() && alloc.job_key() == self.job;
        if let Some((held, group)) = self.held.as_mut().zip(alloc.task_group()).filter(|_| counts) {
            held.used.remove(&QuotaUse::of(group));
        }
    }

    /// Moves what a stopped allocation leaves from one instance to another, since its successor has another number.
    pub(crate) fn renumber(&mut self, alloc: &Alloc, from: u32, to: u32) {
        if from != to {
            self.change(alloc, from, QuotaUse::remove, QuotaUse::add);
            self.change(alloc, to, QuotaUse::add, QuotaUse::remove);
        }
    }

    /// Counts an allocation again whose stop was taken back.
    pub(crate) fn unstop(&mut self, alloc: &Alloc) {
        self.change(alloc, alloc.index, QuotaUse::remove, QuotaUse::add);
    }

    /// Takes what plans place that the state does not hold yet. What they stop counts until the state has it.
    pub(crate) fn expect(&mut self, job: &JobKey, plans: &[Plan]) {
        if let Some(limit) = &mut self.dispatches {
            limit.expect(self.state, job, plans);
        }
        for plan in plans {
            if self.counts(&plan.job.namespace) {
                plan.placements.iter().for_each(|run| self.expect_run(plan, run));
            }
        }
    }

    fn expect_run(&mut self, plan: &Plan, run: &PlacementRun) {
        let Some(group) = self.state.job_version(&plan.job, run.job_version) else { return };
        let Some(group) = group.group(&run.group) else { return };
        let new = run.placements.iter().filter(|placement| self.state.alloc(placement.id).is_none()).count();
        let Some(held) = &mut self.held else { return };
        let ask = QuotaUse::of(group);
        for _ in 0..new {
            held.used.add(&ask);
            held.entitled.add(&ask);
            held.before.add(&ask);
        }
    }

    /// Members of a gang start together, and the instances of a system job have no numbers. Those leave theirs to the whole plan.
    fn change(&mut self, alloc: &Alloc, heir: u32, of_bequest: Change, of_use: Change) {
        let Some((held, group)) = self.held.as_mut().zip(alloc.task_group()) else { return };
        if alloc.is_terminal() || alloc.job_key() != self.job {
            return;
        }
        let amounts = QuotaUse::of(group);
        let joins_gang = || self.state.job(&self.job).is_some_and(|job| job.gang_of(&alloc.group).is_some());
        if alloc.gang().is_some() || joins_gang() || alloc.job.kind().is_system() {
            of_use(&mut held.used, &amounts);
        } else {
            of_bequest(held.bequests.entry((Name::clone(&alloc.group), heir)).or_default(), &amounts);
        }
    }

    /// Whether a namespace is held to this quota.
    fn counts(&self, namespace: &str) -> bool {
        let Some(held) = &self.held else { return false };
        self.state.quota_of(namespace).is_some_and(|quota| Arc::ptr_eq(quota, held.quota))
    }
}

/// Whether a job takes its turn for its quota. System jobs do not, nor do services that have to stay up.
fn is_queued_for_quota(state: &State, job: &Job) -> bool {
    let is_up = || state.allocs_of_job(&job.key()).any(|alloc| alloc.reason != model::StopReason::NotNeeded);
    state.config.queue().holds && job.kind() != JobKind::System && (job.kind().is_batch() || !is_up())
}

/// Returns the holds that other jobs have on a job's quota, and that it may not pass.
pub(crate) fn holds_ahead<'s>(
    state: &'s State,
    job: &'s Job,
    priority: u8,
) -> impl Iterator<Item = ActiveQuotaHold<'s>> {
    let (own, quota) = (state.precedence(job, priority), state.quota_of(&job.namespace));
    let is_own = |holder: &Job| holder.id == job.id && holder.namespace == job.namespace;
    let sticky = state.config.queue().fair_share && !state.quota_holds().any(|held| is_own(held.job));
    state.quota_holds().filter(move |held| {
        quota.is_some_and(|quota| quota.spec.name == held.quota)
            && !is_own(held.job)
            && held.precedence.binds(&own, sticky)
    })
}
