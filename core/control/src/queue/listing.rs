//! The queue as users see it, read from a state: what waits, for what, in which order, and each namespace's share.
//!
//! Limits: positions assume that no running work ends, which would change fair shares. One pass over all evaluations.

use std::collections::{BTreeMap, BTreeSet};

use model::{
    Eval, EvalStatus, Hold, Job, JobKind, LimitKind, NodeId, Obstacle, Precedence, QuotaHold, QuotaUse,
    Timestamp, WaitReason,
};
use scheduler::{DependencyChecker, JointHold, UnmetDependency, join_holds, kept_quota, usable_holds};
use state::State;
use state::tables::{HoldPurpose, Weighed};

use super::holders::{Holders, has_hold};
use super::shares::{Capacity, float, sum, wanted};

/// The resource that the jobs of one queue compete for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Awaited<'a> {
    /// Room in this node pool.
    Pool(&'a str),
    /// This quota or concurrency limit.
    Limit(&'a str),
}

impl Awaited<'_> {
    /// Names it for users.
    #[must_use]
    pub fn describe(self, state: &State) -> String {
        match self {
            Self::Pool(pool) => format!("room in node pool {pool}"),
            Self::Limit(name) if state.quota(name).is_some() => format!("quota {name}"),
            Self::Limit(name) => name.to_owned(),
        }
    }
}

/// A job with allocations that could not be placed yet.
#[derive(Debug, Clone, Copy)]
pub struct Waiting<'a> {
    /// The job.
    pub job: &'a Job,
    /// Its blocked evaluation, which says why, or the one that will restart its gang.
    pub eval: &'a Eval,
    /// Its priority and age.
    pub precedence: Precedence,
    /// The room that is held for it.
    pub hold: Option<&'a Hold>,
    /// The part of its quota that is held for it.
    pub quota_hold: Option<&'a QuotaHold>,
    /// The main reason why it has not started.
    pub reason: WaitReason<'a>,
}

/// Returns the evaluation that says why a blocked one waits. One that a system job has for a single node begins without metrics.
fn last_try<'a>(state: &'a State, blocked: &'a Eval) -> &'a Eval {
    if !blocked.failed.is_empty() || blocked.node.is_none() {
        return blocked;
    }
    let tries = state.evals_of_job(&blocked.job).filter(|eval| !eval.failed.is_empty());
    tries.max_by_key(|eval| eval.snapshot_index).map_or(blocked, AsRef::as_ref)
}

fn wait_reason<'a>(
    state: &'a State,
    holders: &Holders,
    job: &Job,
    eval: &'a Eval,
    precedence: Precedence,
) -> WaitReason<'a> {
    let Some((group, metric)) = last_try(state, eval).failed_group() else { return WaitReason::Conflict };
    let reason = metric.pass.wait_reason();

    // A job is not tried again for room that is held, so its last try may be older than that room.
    let fits =
        |node| job.group(group).is_some_and(|group| scheduler::fits_without_holds(state, job, group, node));
    let is_awaited = |node: &NodeId| match eval.kind {
        JobKind::Service | JobKind::Batch => true,
        JobKind::Sysbatch => eval.node == *node || eval.nodes.contains(*node),
        JobKind::System => false,
    };
    if matches!(reason, WaitReason::Capacity(_))
        && holders.nodes_ahead(eval, precedence).filter(is_awaited).any(fits)
    {
        return WaitReason::Obstacle(Obstacle::Hold);
    }
    if let WaitReason::Limit(LimitKind::Quota, figures) = reason {
        return WaitReason::Limit(current_limit(state, job, eval, group), figures);
    }
    reason
}

/// Returns the limit that keeps out a job whose last try found its quota used up.
fn current_limit(state: &State, job: &Job, eval: &Eval, group: &str) -> LimitKind {
    // Servers of 0.3 record no kind.
    let Some(quota) = state.quota(&eval.quota) else { return LimitKind::Concurrency };

    let used = state.quota_use(&eval.quota);
    let fits = job.gang_of(group).is_none()
        && job.group(group).is_some_and(|group| quota.exceeded(&used, &QuotaUse::of(group)).is_empty());
    let is_held = || {
        state.quota_holds().any(|held| *held.quota == *eval.quota && held.job.key() != eval.job)
            || !kept_quota(state, |name| *name == *eval.quota).is_empty()
    };
    if fits && is_held() { LimitKind::HeldQuota } else { LimitKind::Quota }
}

/// A job that waits for a dependency, and so is in no queue.
#[derive(Debug, Clone)]
pub struct Dependent<'a> {
    /// The job.
    pub job: &'a Job,
    /// The first dependency that it waits for.
    pub awaited: UnmetDependency,
}

/// Lists those among the jobs that wait for a dependency which are to be shown, oldest first.
#[must_use]
pub fn dependents<'a>(state: &'a State, is_shown: &dyn Fn(&Job) -> bool) -> Vec<Dependent<'a>> {
    let jobs = state.jobs_awaiting_dependencies().filter_map(|key| state.job(key));
    let mut jobs: Vec<_> = jobs.filter(|job| is_shown(job)).collect();
    jobs.sort_by_key(|job| job.job_modify_index);

    let mut checker = DependencyChecker::new(state);
    let mut awaited =
        |job: &Job| checker.unmet_of_job(&job.key()).into_iter().find(|dependency| !dependency.failed);
    jobs.into_iter().filter_map(|job| Some(Dependent { awaited: awaited(job)?, job })).collect()
}

/// Returns all room that is held, each part once.
#[must_use]
pub fn held_room(state: &State) -> Vec<JointHold<'_>> {
    join_holds(state, usable_holds(state).collect())
}

/// Every queue with its jobs, the next one first.
#[must_use]
pub fn queues(state: &State, now: Timestamp) -> BTreeMap<Awaited<'_>, Vec<Waiting<'_>>> {
    let holders = Holders::of(state);
    let blocked = state.evals().filter(|eval| eval.status == EvalStatus::Blocked).filter_map(|eval| {
        let job = state.job(&eval.job).filter(|job| !job.stop)?;
        let precedence = state.precedence(job, eval.priority);
        let hold = eval.hold.as_deref().filter(|_| has_hold(eval) && state.config.queue().holds);
        Some(Waiting {
            job,
            eval,
            precedence,
            hold,
            quota_hold: eval
                .quota_hold
                .as_deref()
                .filter(|hold| hold.wanted.is_some() && state.config.queue().holds),
            reason: wait_reason(state, &holders, job, eval, precedence),
        })
    });

    // A job that waits for the node with its data has a blocked evaluation too.
    let restarting = state.holds().filter_map(|held| {
        let HoldPurpose::GangRestart(eval) = held.purpose else { return None };
        let (job, precedence, hold) = (&**held.job, held.precedence, Some(&**held.hold));
        Some(Waiting { job, eval, precedence, hold, quota_hold: None, reason: WaitReason::Reschedule })
    });

    // A system job may have an evaluation for each node.
    let mut blocked: Vec<Waiting<'_>> = blocked.chain(restarting).collect();
    blocked.sort_unstable_by_key(|waiting| (waiting.precedence, waiting.eval.id));
    blocked.dedup_by(|one, earlier| one.eval.job == earlier.eval.job);

    let mut queues = BTreeMap::<_, Vec<_>>::new();
    for waiting in blocked {
        let (limit, pool) = (&waiting.eval.quota, &waiting.job.node_pool);
        queues
            .entry(if limit.is_empty() { Awaited::Pool(pool) } else { Awaited::Limit(limit) })
            .or_default()
            .push(waiting);
    }

    if state.config.queue().fair_share {
        let capacity = Capacity::of(state);
        queues.values_mut().for_each(|queue| interleave(state, now, capacity, queue));
    }
    queues
}

/// Reorders jobs that are sorted by precedence as if each one started before the next is chosen.
fn interleave(state: &State, now: Timestamp, capacity: Capacity, queue: &mut Vec<Waiting<'_>>) {
    let mut pending = BTreeMap::<&str, Weighed<u64>>::new();
    let ranked = queue.iter().map(|waiting| {
        let namespace = waiting.job.namespace.as_str();
        let pending = pending.entry(namespace).or_default();
        let share = if waiting.hold.is_some() { 0 } else { capacity.rank(state, now, namespace, *pending) };
        *pending = sum(*pending, wanted(waiting.job, waiting.eval));
        (share, *waiting)
    });

    let mut ranked: Vec<_> = ranked.collect();
    ranked.sort_by_key(|(share, waiting)| (waiting.precedence.priority, *share));
    *queue = ranked.into_iter().map(|(_, waiting)| waiting).collect();
}

/// A namespace's part of the cluster. Fractions are of its dominant resource.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct NamespaceShare<'a> {
    /// Its name.
    pub namespace: &'a str,
    /// Its weight.
    pub weight: f64,
    /// The fraction that its weight gives it among the namespaces that run or wait for something; 0 if it does neither.
    pub entitled: f64,
    /// The fraction that it has now.
    pub current: f64,
    /// The fraction that it has had on average, the recent past counting most.
    pub average: f64,
}

/// Returns the share of every namespace, by name; none while fair shares are off.
#[must_use]
pub fn shares(state: &State, now: Timestamp) -> Vec<NamespaceShare<'_>> {
    let config = state.config.queue();
    if !config.fair_share {
        return Vec::new();
    }

    let blocked = state.evals().filter(|eval| eval.status == EvalStatus::Blocked);
    let waiting: BTreeSet<&str> = blocked.map(|eval| &*eval.job.namespace).collect();
    let names = || state.namespaces().map(|namespace| namespace.name.as_str());
    let is_active = |name: &str| waiting.contains(name) || state.namespace_use(name).current != [0; 3];
    let active_weight: f64 = names().filter(|name| is_active(name)).map(|name| config.weight(name)).sum();

    let capacity = Capacity::of(state);
    let share = |namespace| {
        let (used, weight) = (state.namespace_use(namespace), config.weight(namespace));
        NamespaceShare {
            namespace,
            weight,
            entitled: if is_active(namespace) { weight / active_weight } else { 0.0 },
            current: capacity.dominant(used.current.map(float)),
            average: capacity.dominant(used.average(now, config.half_life)),
        }
    };
    names().map(share).collect()
}
