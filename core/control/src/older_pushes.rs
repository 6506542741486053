//! Batch work as it is sent to a client before 0.4, which signals a task before its record of the stop is on disk.
//!
//! If such an agent is killed in between, the next one finds an exit and no stop, and takes an exit code of 0 for success. A shutdown
//! delay puts the record first, so every task whose result counts gets one. [`older_reports`](crate::older_reports) judges the rest.
//!
//! Limits: `-no-shutdown-delay` skips it, but work that is stopped that way does not count anyway. Like any delay, it makes
//! instances with services take turns at a restart for a template or a token.

use std::sync::Arc;

use model::link::AllocPush;
use model::{Job, Nanos, Phase, Task};

/// The time that a client gets to record a stop, which is ten times what it usually needs.
pub const SIGNAL_DELAY: Nanos = Nanos::from_millis(500);

/// Sets amended indexes apart from all real ones. A client takes a job on only if its assignment's index and the job's differ from those
/// that it has, which may come from older servers. For the same reason it gets the real job back after its upgrade.
const AMENDED: u64 = 1 << 62;

/// Gives the batch work in a push a shutdown delay of at least [`SIGNAL_DELAY`].
pub fn delay_signals(push: &mut AllocPush) {
    for assignment in &mut push.allocs {
        if push.jobs.get(assignment.job as usize).is_some_and(|job| needs_delay(job)) {
            assignment.alloc_modify_index |= AMENDED;
        }
    }

    for job in push.jobs.iter_mut().filter(|job| needs_delay(job)) {
        let job = Arc::make_mut(job);
        job.create_index |= AMENDED;
        let tasks = job.task_groups.iter_mut().flat_map(|group| &mut group.tasks);
        for task in tasks.filter(|task| is_signalled_early(task)) {
            task.shutdown_delay = SIGNAL_DELAY;
        }
    }
}

fn needs_delay(job: &Job) -> bool {
    job.kind().is_batch() && job.task_groups.iter().flat_map(|group| &group.tasks).any(is_signalled_early)
}

fn is_signalled_early(task: &Task) -> bool {
    task.shutdown_delay < SIGNAL_DELAY && !Phase::of(task).is_sidecar()
}
