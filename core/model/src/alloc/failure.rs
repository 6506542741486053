//! Failures of tasks: the one reading of their events, which commands, API, history and pages share.
//!
//! Their words follow the task's name. The state stores them as the outcomes of launches, so they cannot change without a feature level.

use std::fmt;

use super::{Alloc, TaskEventKind, TaskState};

/// The cause for which a task has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TaskFailure<'a> {
    /// It could not be set up or started.
    Start(&'a str),
    /// It exited with this code.
    Exit(i32),
    /// It was killed by this signal.
    Signal(i32),
    /// It ran out of memory.
    OutOfMemory,
    /// Its driver says how it ended.
    Driver(&'a str),
    /// It exited with success, although it has to keep running.
    EndedEarly,
    /// Its client killed it, for this reason.
    Killed(&'a str),
    /// It was restarted for a failing check.
    Check(&'a str),
    /// Its allocation did not become healthy.
    Unhealthy(&'a str),
}

impl TaskFailure<'_> {
    /// Returns its word in the API.
    #[must_use]
    pub const fn kind(self) -> &'static str {
        match self {
            Self::Start(_) => "start",
            Self::Exit(_) | Self::EndedEarly => "exit",
            Self::Signal(_) => "signal",
            Self::OutOfMemory => "out-of-memory",
            Self::Driver(_) => "driver",
            Self::Killed(_) => "killed",
            Self::Check(_) => "check",
            Self::Unhealthy(_) => "unhealthy",
        }
    }
}

impl fmt::Display for TaskFailure<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Start(message) | Self::Driver(message) | Self::Unhealthy(message) => {
                write!(f, "failed: {message}")
            }
            Self::Exit(code) => write!(f, "exited with code {code}"),
            Self::EndedEarly => f.write_str("exited with code 0"),
            Self::Signal(signal) => write!(f, "was killed by signal {signal}"),
            Self::OutOfMemory => f.write_str("ran out of memory"),
            Self::Killed(reason) => write!(f, "was killed: {reason}"),
            Self::Check(reason) => write!(f, "was restarted: {reason}"),
        }
    }
}

/// Something that has interrupted a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Incident<'a> {
    /// It has failed.
    Failed(TaskFailure<'a>),
    /// It was restarted on request, for this reason.
    Restarted(&'a str),
}

impl Alloc {
    /// Says what is wrong with it: the last failure of its tasks.
    #[must_use]
    pub fn trouble(&self) -> Option<String> {
        let (name, task, (_, failure)) =
            self.tasks.iter().find_map(|(name, task)| Some((name, task, task.last_failure()?)))?;
        let restarts = match task.restarts {
            0 => String::new(),
            1 => " (1 restart)".to_owned(),
            count => format!(" ({count} restarts)"),
        };
        Some(format!("task {name:?} {failure}{restarts}"))
    }
}

impl TaskState {
    /// Whether it has failed by itself, as opposed to being restarted or stopped on request.
    #[must_use]
    pub fn has_crashed(&self) -> bool {
        self.failed || (self.restarts > 0 && self.last_failure().is_some())
    }

    /// Whether a restart was requested after its last start.
    #[must_use]
    pub fn awaits_restart(&self) -> bool {
        let newest_first = self.events.iter().rev().map(|event| &event.kind);
        newest_first
            .take_while(|kind| !matches!(kind, TaskEventKind::Started))
            .any(|kind| matches!(kind, TaskEventKind::RestartSignal { .. }))
    }

    /// Returns its failures and restarts in order, each with the position of its event. An exit that was asked for is no failure.
    pub fn incidents(&self) -> impl Iterator<Item = (usize, Incident<'_>)> {
        let (mut is_requested, mut clean_exit) = (false, None);
        let given_up = self.events.iter().rposition(|event| event.kind.is_hook(TaskEventKind::STOP_GIVEN_UP));
        self.events.iter().enumerate().filter_map(move |(position, event)| {
            let kind = &event.kind;
            if matches!(kind, TaskEventKind::Killing { .. }) && Some(position) < given_up {
                return None;
            }
            if matches!(
                kind,
                TaskEventKind::Started | TaskEventKind::Killing { .. } | TaskEventKind::RestartSignal { .. }
            ) {
                (is_requested, clean_exit) = (*kind != TaskEventKind::Started, None);
            }

            if let TaskEventKind::RestartSignal { reason } = kind {
                let is_by_check = reason.starts_with(TaskEventKind::FAILED_CHECK);
                return Some((
                    position,
                    if is_by_check {
                        Incident::Failed(TaskFailure::Check(reason))
                    } else {
                        Incident::Restarted(reason)
                    },
                ));
            }
            if matches!(kind, TaskEventKind::Restarting { .. }) {
                return clean_exit
                    .take()
                    .map(|position| (position, Incident::Failed(TaskFailure::EndedEarly)));
            }
            if matches!(kind, TaskEventKind::Terminated { .. }) {
                if is_requested {
                    return None;
                }
                clean_exit = kind.failure().is_none().then_some(position);
            }
            Some((position, Incident::Failed(kind.failure()?)))
        })
    }

    /// Returns the last thing that went wrong with it since it was last restarted on request, with the position of its event.
    #[must_use]
    pub fn last_failure(&self) -> Option<(usize, TaskFailure<'_>)> {
        self.incidents().fold(None, |last, (position, incident)| match incident {
            Incident::Restarted(_) => None,
            // An earlier failure says more than these.
            Incident::Failed(failure @ (TaskFailure::EndedEarly | TaskFailure::Unhealthy(_))) => {
                last.or(Some((position, failure)))
            }
            Incident::Failed(failure) => Some((position, failure)),
        })
    }
}

impl TaskEventKind {
    /// The start of the reason for a restart that a check has caused.
    pub const FAILED_CHECK: &str = "healthcheck";

    /// Returns the failure that it tells of, whatever came before it.
    #[must_use]
    pub fn failure(&self) -> Option<TaskFailure<'_>> {
        match self {
            Self::Terminated { oom_killed: true, .. } => Some(TaskFailure::OutOfMemory),
            Self::Terminated { message, .. } if !message.is_empty() => Some(TaskFailure::Driver(message)),
            Self::Terminated { exit_code: 0, signal: 0, .. } => None,
            Self::Terminated { signal, .. } if *signal != 0 => Some(TaskFailure::Signal(*signal)),
            Self::Terminated { exit_code, .. } => Some(TaskFailure::Exit(*exit_code)),
            Self::SetupFailure { message }
            | Self::DriverFailure { message }
            | Self::RestoreFailure { message }
            | Self::ArtifactFailure { message } => Some(TaskFailure::Start(message)),
            Self::AllocUnhealthy { message } => Some(TaskFailure::Unhealthy(message)),
            Self::Hook { kind, message, .. } if **kind == *Self::FAILED_VALIDATION => {
                Some(TaskFailure::Start(message))
            }
            Self::Killing { reason, .. } if !reason.is_empty() && **reason != *Self::EXPIRED => {
                Some(TaskFailure::Killed(reason))
            }
            Self::Received
            | Self::Setup { .. }
            | Self::Driver { .. }
            | Self::Started
            | Self::Restarting { .. }
            | Self::NotRestarting { .. }
            | Self::RestartSignal { .. }
            | Self::Signaling { .. }
            | Self::Killing { .. }
            | Self::Killed { .. }
            | Self::SiblingFailed { .. }
            | Self::LeaderDead
            | Self::WaitingShutdownDelay { .. }
            | Self::Reattached
            | Self::DownloadingArtifacts
            | Self::Hook { .. } => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Name, Nanos, TaskEvent, Timestamp};

    fn exit(exit_code: i32) -> TaskEventKind {
        TaskEventKind::Terminated { exit_code, signal: 0, oom_killed: false, message: Name::default() }
    }

    fn last_failure(kinds: Vec<TaskEventKind>) -> Option<(usize, &'static str)> {
        let events = kinds.into_iter().map(|kind| TaskEvent { time: Timestamp::NEVER, kind }).collect();
        TaskState { events, ..TaskState::pending() }
            .last_failure()
            .map(|(position, failure)| (position, failure.kind()))
    }

    #[test]
    fn only_what_nobody_asked_for_is_a_failure() {
        let signal = |reason: &str| TaskEventKind::RestartSignal { reason: reason.into() };
        let restart = || TaskEventKind::Restarting { reason: Name::default(), start_delay: Nanos::ZERO };
        assert_eq!(last_failure(vec![TaskEventKind::Started, exit(0)]), None);
        assert_eq!(last_failure(vec![TaskEventKind::Started, exit(0), restart()]), Some((1, "exit")));
        assert_eq!(last_failure(vec![exit(3), restart(), TaskEventKind::Started]), Some((0, "exit")));
        assert_eq!(last_failure(vec![exit(3), signal("a checkpoint was taken"), exit(130), restart()]), None);
        assert_eq!(last_failure(vec![signal("healthcheck: check unhealthy"), exit(130)]), Some((0, "check")));
    }
}
