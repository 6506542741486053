//! Events and actions of a task.

use model::{Name, Nanos, TaskEventKind};

use super::Step;

/// The reason for stopping a task.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StopCause {
    /// The server wants the allocation gone.
    Requested,
    /// A sibling failed.
    SiblingFailed(Name),
    /// The leader ended.
    LeaderDead,
    /// The main tasks ended, beside which it ran.
    MainDead,
    /// Its group has run for as long as it may.
    TimeOver,
    /// Its client has been without servers for longer than its batch job allows.
    CutOff,
}

/// The exit status of a task.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exit {
    /// Exit code; 0 if a signal ended it.
    pub code: i32,
    /// Signal that ended it, or 0.
    pub signal: i32,
    /// Whether it was killed for using too much memory.
    pub oom_killed: bool,
    /// The error that kept the driver from learning more; empty if there was none.
    pub error: Name,
    /// How long ago it ended, as far as the driver knows.
    pub age: Nanos,
}

impl Exit {
    /// Whether it did what it should.
    #[must_use]
    pub fn is_success(&self) -> bool {
        self.code == 0 && self.signal == 0 && self.error.is_empty()
    }
}

/// An input to a task's machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// Its allocation lets it start.
    Start,
    /// [`Action::Prepare`] is done.
    Prepared,
    /// [`Action::Prepare`] failed.
    PrepareFailed {
        /// The event to show: a failure of setup, artifacts or another hook.
        kind: TaskEventKind,
        /// Whether trying again may help.
        recoverable: bool,
    },
    /// [`Action::Start`] is done.
    Started,
    /// [`Action::Start`] failed; nothing of the task is left.
    StartFailed {
        /// The error message.
        message: Name,
        /// Whether trying again may help.
        recoverable: bool,
    },
    /// [`Action::Start`] failed because the driver cannot read the task's `config` block.
    InvalidConfig {
        /// The problem with the configuration.
        message: Name,
    },
    /// It ended.
    Exited(Exit),
    /// Its host has ended it or kept it from starting, as a restart of the container engine does.
    Interrupted {
        /// The cause, for the task's events.
        reason: Name,
    },
    /// [`Action::Kill`] is done: none of its processes is left.
    Killed,
    /// [`Action::Kill`] failed, so it may still run.
    KillFailed {
        /// The error message.
        message: Name,
    },
    /// [`Action::Stop`] did not reach it.
    StopFailed {
        /// The error message.
        message: Name,
    },
    /// It is to stop.
    Stop {
        /// The reason for the stop.
        cause: StopCause,
        /// Leaves the shutdown delay out.
        no_shutdown_delay: bool,
    },
    /// It is to end without its shutdown delay and its kill timeout, because a replacement may run.
    Overdue {
        /// The reason for the stop.
        cause: StopCause,
    },
    /// Somebody asks for a restart, which does not count.
    Restart {
        /// Whether it is started again when it is over.
        revive: bool,
        /// The reason for the restart.
        reason: Name,
    },
    /// A changed template or token restarts it. That happens in all instances at once, so the group's shutdown delay is
    /// skipped: it would take them out of service together.
    InputsChanged {
        /// The reason that its event shows.
        reason: Name,
    },
    /// A check says that it does not work: it is restarted, which counts as a failure.
    Unhealthy {
        /// The reason that it is unhealthy.
        reason: Name,
    },
    /// Something that belongs to the task failed: the task is stopped and fails permanently.
    Fail {
        /// The reason for the failure.
        reason: Name,
    },
    /// Something to record: a signal that was sent, artifacts that are fetched.
    Note(TaskEventKind),
    /// Time has passed.
    Tick,
}

/// An action on a task; actions are carried out in order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// Do this step of its setup; then [`Event::Prepared`] or `PrepareFailed`.
    Prepare(Step),
    /// Give up the step that goes on, if it [may be](Step::may_be_interrupted); its event is awaited all the same.
    Interrupt,
    /// Start it with the driver; then [`Event::Started`] or `StartFailed`, later [`Event::Exited`].
    Start,
    /// Have the driver stop it; then [`Event::Exited`] or `StopFailed`.
    Stop {
        /// Asks it to stop.
        signal: Name,
        /// Then everything of it is killed.
        timeout: Nanos,
    },
    /// End it by force, since its stop is overdue; then [`Event::Killed`], `Exited` or `KillFailed`.
    Kill,
    /// Kill whatever is left of it and forget its handle.
    Destroy,
}
