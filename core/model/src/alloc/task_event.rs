//! Task events: kind, time, arguments. Worded when somebody asks.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Name, Nanos, Timestamp};

/// Something that happened to a task.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskEvent {
    /// The time of the event.
    pub time: Timestamp,
    /// The kind of event, with its details.
    pub kind: TaskEventKind,
}

/// The kind of an event in a task's life.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskEventKind {
    /// The client took it on.
    Received,
    /// Its directory is being built, or another step of its setup.
    Setup {
        /// The current setup step.
        message: Name,
    },
    /// Its setup failed.
    SetupFailure {
        /// The error message.
        message: Name,
    },
    /// The driver reports something.
    Driver {
        /// The driver's message.
        message: Name,
    },
    /// The driver could not start it.
    DriverFailure {
        /// The error message.
        message: Name,
    },
    /// It runs.
    Started,
    /// It ended.
    Terminated {
        /// Exit code.
        exit_code: i32,
        /// Signal that ended it, or 0.
        signal: i32,
        /// Whether it was killed for using too much memory.
        oom_killed: bool,
        /// The driver's message.
        message: Name,
    },
    /// It will be restarted.
    Restarting {
        /// The reason for the restart.
        reason: Name,
        /// After this long.
        start_delay: Nanos,
    },
    /// It will not be restarted.
    NotRestarting {
        /// The reason for not restarting.
        reason: Name,
    },
    /// A restart was asked for.
    RestartSignal {
        /// The reason for the restart.
        reason: Name,
    },
    /// A signal is sent to it.
    Signaling {
        /// The signal's name.
        signal: Name,
        /// The reason for the signal.
        reason: Name,
    },
    /// It was asked to stop.
    Killing {
        /// Longest time until SIGKILL.
        kill_timeout: Nanos,
        /// The reason for the kill.
        reason: Name,
    },
    /// It was stopped.
    Killed {
        /// The error, if any.
        error: Name,
    },
    /// A sibling ended and took it along.
    SiblingFailed {
        /// The sibling.
        task: Name,
    },
    /// The leader ended and took it along.
    LeaderDead,
    /// Its services are gone; it waits before it is stopped.
    WaitingShutdownDelay {
        /// For this long.
        delay: Nanos,
    },
    /// A client was restarted and found it again. Only older clients say so.
    Reattached,
    /// A client was restarted and could not find it again.
    RestoreFailure {
        /// The error message.
        message: Name,
    },
    /// Its artifacts are being fetched.
    DownloadingArtifacts,
    /// Its artifacts could not be fetched.
    ArtifactFailure {
        /// The error message.
        message: Name,
    },
    /// It was not healthy in time.
    AllocUnhealthy {
        /// The reason that it is unhealthy.
        message: Name,
    },
    /// Another event of a hook.
    Hook {
        /// Its type in the API.
        kind: Name,
        /// Its message.
        message: Name,
        /// Its details.
        details: BTreeMap<Name, Name>,
    },
}

impl TaskEventKind {
    /// The type of a wrong `config` block. It travels as a [`Self::Hook`], which older servers can read.
    pub const FAILED_VALIDATION: &str = "Failed Validation";
    /// The type of the [`Self::Hook`] that shows the progress of a download. The task's next event replaces it.
    pub const DOWNLOAD_PROGRESS: &str = "Download Progress";
    /// The type of the [`Self::Hook`] which says that a sticky group starts without earlier data, and why.
    pub const EPHEMERAL_DISK: &str = "Ephemeral Disk";
    /// The type of the [`Self::Hook`] which says that a task's shutdown delay has ended, so that it is signalled.
    pub const DELAY_OVER: &str = "Shutdown Delay Over";
    /// The type of the [`Self::Hook`] which says that a task did its work to the end despite a [`Self::Killing`].
    pub const FINISHED_BEFORE_SIGNAL: &str = "Finished Before Signal";
    /// The type of the [`Self::Hook`] which says that a task is stopped because the main tasks have ended.
    pub const MAIN_DEAD: &str = "Main Tasks Dead";
    /// The type of the [`Self::Hook`] which says that a task runs on, since the stop before it was given up.
    pub const STOP_GIVEN_UP: &str = "Stop Given Up";
    /// The reason of a [`Self::Killing`] whose group has run for as long as it may. Every other reason fails the task.
    pub const EXPIRED: &str = "allocation exceeded max_run_duration";
    /// The reason of a [`Self::Killing`] by which a client stops batch work for lack of servers.
    pub const CUT_OFF: &str = "the client was without servers for longer than stop_on_client_after";

    /// Returns a [`Self::Hook`] without details.
    #[must_use]
    pub fn hook(kind: &str, message: &str) -> Self {
        Self::Hook { kind: Name::from(kind), message: Name::from(message), details: BTreeMap::new() }
    }

    /// Returns the event of type [`Self::FINISHED_BEFORE_SIGNAL`].
    #[must_use]
    pub fn finished_before_signal() -> Self {
        Self::hook(Self::FINISHED_BEFORE_SIGNAL, "Task finished by itself before it was signalled")
    }

    /// Returns the event of type [`Self::STOP_GIVEN_UP`].
    #[must_use]
    pub fn stop_given_up() -> Self {
        Self::hook(Self::STOP_GIVEN_UP, "An earlier agent began to stop the task, and let it run on")
    }

    /// Whether it is a [`Self::Hook`] of this type.
    #[must_use]
    pub fn is_hook(&self, wanted: &str) -> bool {
        matches!(self, Self::Hook { kind, .. } if **kind == *wanted)
    }
}
