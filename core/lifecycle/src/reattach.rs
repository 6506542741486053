//! Decides what becomes of a task that an earlier agent recorded.
//!
//! ```text
//!  recorded    handle   found by the driver      becomes
//!  dead        any      –                        dead (what is left of it is destroyed)
//!  pending     none     –                        waiting, starts in its order
//!  any other   yes      yes                      running, under its old process
//!  any other   yes      no                       waiting, starts in its order: no fault of its own
//!  running     none     –                        the same
//! ```
//!
//! Whoever died with the agent is not asked for restarts that its policy allows: executors outlive agents and know how a task
//! ended by itself.

use std::collections::{BTreeMap, BTreeSet};

use model::{Name, Now, RunState, TaskEventKind, TaskState, TaskStates};

use crate::restart::RestartWindow;
use crate::task::{Action, TaskMachine, TaskRules};

/// The result of trying to recover a task that an earlier agent recorded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TaskRecovery {
    /// The driver took it over; if it has ended meanwhile, [`crate::task::Event::Exited`] follows.
    Recovered,
    /// There is a handle, but nothing of the task runs any more and nobody knows how it ended.
    Lost {
        /// The reason for the loss.
        message: Name,
        /// Whether the host was started anew since.
        rebooted: bool,
    },
    /// No handle was recorded: the task had not started.
    NoHandle,
}

/// An earlier agent's record of an allocation.
#[derive(Debug, Clone, Default)]
pub struct Recorded {
    /// The states of its tasks.
    pub tasks: TaskStates,
    /// Their restarts that still count.
    pub restarts: BTreeMap<Name, RestartWindow>,
    /// Whether the host was started anew since: mounts and networks are gone.
    pub rebooted: bool,
    /// Whether its directory is gone.
    pub has_lost_dir: bool,
    /// The tasks that have lost artifacts since their last start.
    pub without_artifacts: BTreeSet<Name>,
    /// The time at which this version of it was found healthy.
    pub healthy_at: Option<model::Timestamp>,
    /// Whether a stop without a reason may be that agent's own: the servers had asked for none, and no contact with them is recorded.
    pub may_have_stopped_itself: bool,
    /// The last agent of a release before 0.4.
    pub older_agent: OlderAgent,
}

/// What the dates of its files tell about an agent of a release before 0.4.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct OlderAgent {
    /// When it started.
    pub start: model::Timestamp,
    /// The last date at which it is known to have run.
    pub last_write: model::Timestamp,
}

/// An earlier agent's record of a task.
#[derive(Debug, Clone)]
pub struct RecordedTask {
    /// Its state.
    pub state: TaskState,
    /// Its restarts that still count.
    pub restarts: Option<RestartWindow>,
}

/// Makes the machine of a recorded task, and what to do with it first.
#[must_use]
pub fn reattach(
    now: Now,
    rules: TaskRules,
    recorded: RecordedTask,
    found: TaskRecovery,
) -> (TaskMachine, Vec<Action>) {
    let RecordedTask { state: recorded, restarts } = recorded;
    if recorded.state == RunState::Dead {
        return (TaskMachine::restored(now, rules, recorded, restarts), vec![Action::Destroy]);
    }
    let was_running = recorded.state == RunState::Running;
    let with = |state: RunState| {
        let mut recorded = recorded.clone();
        recorded.state = state;
        TaskMachine::restored(now, rules.clone(), recorded, restarts)
    };
    match found {
        TaskRecovery::Recovered => {
            let mut recorded = recorded;
            recorded.state = RunState::Running;
            if recorded.started_at.is_never() {
                recorded.started_at = now.date;
            }
            let mut machine = TaskMachine::restored(now, rules, recorded, restarts);
            // The earlier agent ended between the start and its record.
            if !was_running {
                machine.record(now, TaskEventKind::Started);
            }
            (machine, Vec::new())
        }
        TaskRecovery::Lost { message, .. } => lost(now, with(RunState::Pending), message),
        TaskRecovery::NoHandle if was_running => {
            lost(now, with(RunState::Pending), Name::from("no handle of the task was recorded"))
        }
        TaskRecovery::NoHandle => (with(RunState::Pending), Vec::new()),
    }
}

/// Returns the reason why an earlier agent could not prepare the allocation of these tasks. It is an event of each, and unlike a
/// task's own failure of setup it was not put to the restart policy.
pub(crate) fn failed_preparation(tasks: &[TaskMachine]) -> Option<Name> {
    let reason = |task: &TaskMachine| {
        let newest_first = task.state().events.iter().rev().map(|event| &event.kind);
        newest_first
            .take_while(|kind| {
                !matches!(
                    kind,
                    TaskEventKind::Restarting { .. }
                        | TaskEventKind::NotRestarting { .. }
                        | TaskEventKind::Started
                )
            })
            .find_map(|kind| {
                if let TaskEventKind::SetupFailure { message } = kind { Some(message.clone()) } else { None }
            })
            .filter(|_| task.is_dead())
    };
    tasks.iter().map(reason).collect::<Option<Vec<_>>>()?.pop()
}

fn lost(now: Now, mut machine: TaskMachine, message: Name) -> (TaskMachine, Vec<Action>) {
    machine.record(now, TaskEventKind::RestoreFailure { message });
    (machine, vec![Action::Destroy])
}
