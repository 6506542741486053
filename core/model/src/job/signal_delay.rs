//! Batch work for an agent before 0.4, which signals a task before its record of the stop is on disk.
//!
//! If such an agent is killed in between, the next one finds an exit and no stop, and takes an exit code of 0 for success. A shutdown
//! delay puts the record first, so every task whose result counts gets one.
//!
//! Limits: `-no-shutdown-delay` skips it, but work that is stopped that way does not count anyway. 0.3 also skips it when a template or a
//! token restarts a task of a sysbatch job. Like any delay, it makes instances with services take turns at such a restart.

use crate::{Job, Nanos, Phase, Task};

/// The time that such an agent gets to record a stop, which is ten times what it usually needs.
pub const SIGNAL_DELAY: Nanos = Nanos::from_millis(500);

/// The bit that sets amended indexes apart from all real ones. An agent takes a job on only if its assignment's index and the job's
/// differ from those that it has.
pub const AMENDED_INDEX: u64 = 1 << 62;

impl Job {
    /// Whether [`Self::with_signal_delay`] would change a task.
    #[must_use]
    pub fn needs_signal_delay(&self) -> bool {
        self.kind().is_batch()
            && self.task_groups.iter().flat_map(|group| &group.tasks).any(is_signalled_early)
    }

    /// Returns a copy whose tasks, except sidecars, have a shutdown delay of at least [`SIGNAL_DELAY`].
    #[must_use]
    pub fn with_signal_delay(&self) -> Self {
        let mut job = self.clone();
        job.create_index |= AMENDED_INDEX;
        let tasks = job.task_groups.iter_mut().flat_map(|group| &mut group.tasks);
        for task in tasks.filter(|task| is_signalled_early(task)) {
            task.shutdown_delay = SIGNAL_DELAY;
        }
        job
    }
}

fn is_signalled_early(task: &Task) -> bool {
    task.shutdown_delay < SIGNAL_DELAY && !Phase::of(task).is_sidecar()
}
