//! Victims of a preemption: which work may be one, and what is lost with it.

use std::cmp::Reverse;

use model::{Alloc, JobKind, SchedulerConfig, StopReason, TaskGroup};

/// Only jobs that are at least this much less important may be preempted.
pub(crate) const PRIORITY_GAP: i64 = 10;

/// Whether jobs of a kind may preempt others.
pub(crate) const fn may_preempt(config: &SchedulerConfig, kind: JobKind) -> bool {
    match kind {
        JobKind::Service => config.preemption.service,
        JobKind::Batch => config.preemption.batch,
        JobKind::System => config.preemption.system,
        JobKind::Sysbatch => config.preemption.sysbatch,
    }
}

/// Whether a job of a kind and priority may evict allocations of the priority `victim`.
#[must_use]
pub const fn may_evict(config: &SchedulerConfig, kind: JobKind, priority: i64, victim: i64) -> bool {
    may_preempt(config, kind) && priority.saturating_sub(victim) >= PRIORITY_GAP
}

/// The priority of work that is lost; none, which orders first, if it is stopping anyway.
pub(crate) type Importance = Option<i64>;

pub(crate) fn importance(victim: &Alloc) -> Importance {
    // Only a hold of the queue keeps the room of a gang that restarts at its data.
    let may_return = || victim.gang().is_some() && victim.task_group().is_some_and(TaskGroup::has_local_data);
    // A leader of 0.3 evicts a stopping double, which then looks like the holder of its instance's disk.
    let is_free = victim.desired.is_terminal() && victim.reason != StopReason::Reconnected && !may_return();
    (!is_free).then_some(victim.job.priority)
}

pub(crate) fn highest_importance(victims: impl IntoIterator<Item: AsRef<Alloc>>) -> Importance {
    victims.into_iter().filter_map(|victim| importance(victim.as_ref())).max()
}

/// Orders victims of one priority: members of gangs go last, and otherwise the youngest job first.
pub(crate) fn dearness(victim: &Alloc) -> (bool, Reverse<u64>) {
    (victim.gang().is_some(), Reverse(victim.job.job_modify_index))
}
