//! The condition of one instance, from its client's reports and from what the servers have asked of it.

use std::fmt;

use model::{
    Alloc, AllocState, ClientStatus, JobKind, LifecycleHook, Nanos, NodeStatus, RunState, TaskState,
    Timestamp, UpdateHealth,
};

use super::checks::{HealthBlock, fails_checks, has_just_recovered};
use crate::State;

/// The condition of an allocation, the worst first. That is the order in which operations take them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Condition {
    /// A task has crashed and does not run.
    Crashed,
    /// A check keeps traffic away from it.
    FailingChecks,
    /// Its client does not answer.
    Unreachable,
    /// It has not come up yet.
    Starting,
    /// It is being restarted on request.
    Restarting,
    /// It has ended, or was told to.
    Leaving,
    /// It runs, but missed its `healthy_deadline`, or fails checks that only `migrate` counts.
    Unhealthy,
    /// It runs and passes its checks, but not yet for `min_healthy_time`.
    Unproven,
    /// It runs and is healthy.
    Available,
}

impl Condition {
    /// Judges an allocation as a deployment does.
    #[must_use]
    pub fn of(state: &State, now: Timestamp, alloc: &Alloc) -> Self {
        Self::under(HealthBlock::Update, state, now, alloc)
    }

    /// Judges an allocation by the `health_check` of `block`.
    #[must_use]
    pub fn under(block: HealthBlock, state: &State, now: Timestamp, alloc: &Alloc) -> Self {
        let now = judging_date(state, now);
        let verdict = alloc.health.and_then(|health| health.healthy);
        let is_down = |task: &TaskState| task.state == RunState::Pending || task.failed;
        let is_silent = |status| matches!(status, NodeStatus::Disconnected | NodeStatus::Down);

        if alloc.client == ClientStatus::Failed {
            Self::Crashed
        } else if alloc.is_terminal() || alloc.transition().should_migrate() {
            Self::Leaving
        } else if alloc.client == ClientStatus::Unknown
            || state.node(alloc.node).is_none_or(|node| is_silent(node.status))
        {
            Self::Unreachable
        } else if lasting_tasks(alloc).any(|task| is_down(task) && task.has_crashed()) {
            Self::Crashed
        } else if alloc.restart().is_some_and(|turn| turn.healthy.is_none())
            || lasting_tasks(alloc).any(awaits_restart)
        {
            Self::Restarting
        } else if alloc.client == ClientStatus::Pending || lasting_tasks(alloc).any(is_down) {
            Self::Starting
        } else if fails_checks(state, alloc, block) {
            match verdict {
                None => Self::Starting,
                Some(_) if fails_checks(state, alloc, HealthBlock::Update) => Self::FailingChecks,
                // Its author has told `update` that checks do not show whether it works, as with a database's standbys.
                Some(_) => Self::Unhealthy,
            }
        } else if verdict == Some(false) {
            Self::Unhealthy
        } else if (verdict.is_none() && awaits_verdict(state, alloc) && !has_run_through_update(now, alloc))
            || has_just_restarted(now, alloc)
            || has_just_recovered(state, now, alloc, block)
        {
            Self::Unproven
        } else {
            Self::Available
        }
    }

    /// Whether it is taken to do its work.
    #[must_use]
    pub const fn is_serving(self) -> bool {
        matches!(self, Self::Unhealthy | Self::Unproven | Self::Available)
    }

    /// Whether it is down through a fault of its own.
    #[must_use]
    pub const fn is_broken(self) -> bool {
        matches!(self, Self::Crashed | Self::FailingChecks)
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Crashed => "has crashed",
            Self::FailingChecks => "fails its checks",
            Self::Unreachable => "is on a client that does not answer",
            Self::Starting => "is starting",
            Self::Restarting => "is restarting",
            Self::Leaving => "is being replaced",
            Self::Unhealthy => "is unhealthy",
            Self::Unproven => "is not healthy yet",
            Self::Available => "is healthy",
        })
    }
}

/// Returns the mark of an allocation that was declared unknown, unless its return has been recorded since.
#[must_use]
pub fn was_unknown(alloc: &Alloc) -> Option<AllocState> {
    alloc.rare.as_ref()?.states.last().filter(|state| state.status == ClientStatus::Unknown).copied()
}

/// Returns the date from which ages are measured. By a clock that was set back, an old fault, restart or recovery would look recent.
pub(super) fn judging_date(state: &State, now: Timestamp) -> Timestamp {
    now.max(state.now)
}

/// Returns the states of the main tasks and sidecars.
pub(super) fn lasting_tasks(alloc: &Alloc) -> impl Iterator<Item = &TaskState> {
    let tasks = alloc.task_group().into_iter().flat_map(|group| &group.tasks);
    tasks
        .filter(|task| {
            task.lifecycle.as_ref().is_none_or(|rule| rule.sidecar && rule.hook != LifecycleHook::Poststop)
        })
        .filter_map(|task| alloc.tasks.get(task.name.as_str()))
}

fn awaits_restart(task: &TaskState) -> bool {
    task.state != RunState::Dead && task.awaits_restart()
}

/// Whether to wait for its client or an operator to say if it is healthy: in a deployment, or as a replacement in a settled service.
fn awaits_verdict(state: &State, alloc: &Alloc) -> bool {
    let Some(deployment) = state.deployment(alloc.deployment) else {
        let is_current = state.job(&alloc.job_key()).is_some_and(|job| job.version == alloc.job.version);
        return is_current && alloc.job.kind() == JobKind::Service;
    };
    let update = alloc.task_group().and_then(|group| group.update.as_ref());
    update.is_some_and(|update| deployment.status.is_active() || update.health_check != UpdateHealth::Manual)
}

/// Whether it was updated in place, which clears its verdict, and has run for `min_healthy_time`. Its creation bounds the start
/// that a client with a slow clock reports.
fn has_run_through_update(now: Timestamp, alloc: &Alloc) -> bool {
    let update = alloc.task_group().and_then(|group| group.update.as_ref());
    let started = || lasting_tasks(alloc).map(|task| task.started_at).fold(alloc.create_time, Ord::max);
    alloc.was_updated_in_place()
        && update.is_some_and(|update| now.since(started()) >= update.min_healthy_time)
}

/// A task in a crash loop runs for a moment now and then. Its start is dated by the client's clock, so the time since then is
/// measured from the last report.
fn has_just_restarted(now: Timestamp, alloc: &Alloc) -> bool {
    let judged = alloc.health.map_or(Timestamp::NEVER, |health| health.time);
    let update = alloc.task_group().and_then(|group| group.update.as_ref());
    now.since(alloc.modify_time) < update.map_or(Nanos::ZERO, |update| update.min_healthy_time)
        && lasting_tasks(alloc).any(|task| task.restarts > 0 && task.started_at > judged)
}
