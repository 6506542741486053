//! Rules of a task, from its job and its client.

use model::{AllocId, Job, Name, Nanos, Restart, Task, splitmix};

use super::Step;
use crate::Phase;

/// Signal that asks a task to stop when its job names none.
pub const DEFAULT_KILL_SIGNAL: &str = "SIGINT";

/// The settings of a task that its machine needs.
#[derive(Debug, Clone)]
pub struct TaskRules {
    /// Its name.
    pub name: Name,
    /// The phase in which it runs, relative to the other tasks.
    pub phase: Phase,
    /// Its end ends the group.
    pub leader: bool,
    /// Wait between the signal and SIGKILL.
    pub kill_timeout: Nanos,
    /// Signal that asks it to stop.
    pub kill_signal: Name,
    /// Wait before the signal.
    pub shutdown_delay: Nanos,
    /// The group's delay. A restart waits for it here; for a stop, the allocation does.
    pub(crate) group_shutdown_delay: Nanos,
    /// The delay of a restart for changed inputs. Instances of a system job have none, since they cannot be staggered.
    pub(super) input_change_delay: Nanos,
    /// The steps that run before each start.
    pub(super) steps: Vec<Step>,
    pub(super) restart: Restart,
    pub(crate) runs_to_end: bool,
    pub(super) seed: u64,
}

impl TaskRules {
    /// The rules of `task` in an allocation of `job`. `max_kill_timeout` is the client's.
    #[must_use]
    pub fn new(
        alloc: AllocId,
        job: &Job,
        task: &Task,
        group_restart: Option<&Restart>,
        max_kill_timeout: Nanos,
    ) -> Self {
        let phase = Phase::of(task);
        let restart = task.restart.as_ref().or(group_restart).cloned().unwrap_or_default();
        let kill_signal =
            if task.kill_signal.is_empty() { DEFAULT_KILL_SIGNAL } else { task.kill_signal.as_str() };
        let seed = task
            .name
            .bytes()
            .chain(alloc.0.to_be_bytes())
            .fold(0, |seed, byte| splitmix(seed ^ u64::from(byte)));
        Self {
            name: Name::from(task.name.as_str()),
            phase,
            leader: task.leader,
            kill_timeout: task.kill_timeout.min(max_kill_timeout),
            kill_signal: Name::from(kill_signal),
            shutdown_delay: task.shutdown_delay,
            group_shutdown_delay: Nanos::ZERO,
            input_change_delay: if job.kind().is_system() { Nanos::ZERO } else { task.shutdown_delay },
            steps: Step::of(task, job),
            restart,
            runs_to_end: phase.runs_to_end() || (job.kind().is_batch() && !phase.is_sidecar()),
            seed,
        }
    }

    /// Whether it serves the upstreams of its group, and so starts even before other prestart tasks.
    pub(crate) fn is_mesh_sidecar(&self) -> bool {
        self.phase == Phase::PrestartSidecar && self.steps.contains(&Step::Mesh)
    }

    /// Returns the time that callers get before a restart: the group's shutdown delay plus the task's.
    pub(super) const fn restart_delay(&self) -> Nanos {
        Nanos(self.group_shutdown_delay.0.saturating_add(self.shutdown_delay.0))
    }
}
