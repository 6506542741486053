//! Phases of the tasks of a group, and the order in which they stop.

use crate::{LifecycleHook, Nanos, Task, TaskGroup};

/// The phase in which a task runs, relative to the others of its group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// Runs to its end before the main tasks.
    Prestart,
    /// Runs beside the main tasks, and before them.
    PrestartSidecar,
    /// A main task.
    Main,
    /// Starts after the main tasks and runs to its end, even if they finish first.
    Poststart,
    /// Runs beside the main tasks once they run.
    PoststartSidecar,
    /// Runs to its end after the main tasks.
    Poststop,
}

impl Phase {
    /// The highest result of [`Self::stop_rank`].
    pub const LAST_STOP_RANK: u8 = 4;

    /// The phase of a task.
    #[must_use]
    pub fn of(task: &Task) -> Self {
        let Some(lifecycle) = &task.lifecycle else { return Self::Main };
        match (lifecycle.hook.known(), lifecycle.sidecar) {
            (Some(LifecycleHook::Prestart), false) => Self::Prestart,
            (Some(LifecycleHook::Prestart), true) => Self::PrestartSidecar,
            (Some(LifecycleHook::Poststart), false) => Self::Poststart,
            (Some(LifecycleHook::Poststart), true) => Self::PoststartSidecar,
            (Some(LifecycleHook::Poststop), _) => Self::Poststop,
            // Validation refuses other words.
            (None, _) => Self::Main,
        }
    }

    /// Whether it runs beside the main tasks for as long as they do.
    #[must_use]
    pub const fn is_sidecar(self) -> bool {
        matches!(self, Self::PrestartSidecar | Self::PoststartSidecar)
    }

    /// Whether it is to run to its end whatever the type of the job.
    #[must_use]
    pub const fn runs_to_end(self) -> bool {
        matches!(self, Self::Prestart | Self::Poststart | Self::Poststop)
    }

    /// The place in the stop order: lower stops first. Poststop tasks are never stopped by the end of others.
    #[must_use]
    pub const fn stop_rank(self, leader: bool, is_mesh_sidecar: bool) -> u8 {
        match self {
            Self::Main if leader => 0,
            Self::Main | Self::Prestart | Self::Poststart => 1,
            Self::PrestartSidecar if is_mesh_sidecar => Self::LAST_STOP_RANK,
            Self::PrestartSidecar | Self::PoststartSidecar => 2,
            Self::Poststop => 3,
        }
    }
}

impl TaskGroup {
    /// Returns the longest that a client takes to stop it: its delay, then each rank of the stop order in turn.
    #[must_use]
    pub fn time_to_stop(&self) -> Nanos {
        let turns = (0..=Phase::LAST_STOP_RANK).filter_map(|rank| {
            let tasks = self
                .tasks
                .iter()
                .filter(|task| Phase::of(task).stop_rank(task.leader, task.is_mesh_proxy()) == rank);
            tasks.map(|task| task.shutdown_delay.0.saturating_add(task.kill_timeout.0).max(0)).max()
        });
        Nanos(turns.fold(self.shutdown_delay.unwrap_or(Nanos::ZERO).0, i64::saturating_add))
    }
}
