//! Failures of tasks, in words that follow the task's name.

use super::{Alloc, TaskEventKind, TaskState};

impl Alloc {
    /// Says what is wrong with it: the last failure of its tasks.
    #[must_use]
    pub fn trouble(&self) -> Option<String> {
        let (name, task, text) =
            self.tasks.iter().find_map(|(name, task)| Some((name, task, task.last_failure()?)))?;
        let restarts = match task.restarts {
            0 => String::new(),
            1 => " (1 restart)".to_owned(),
            count => format!(" ({count} restarts)"),
        };
        Some(format!("task {name:?} {text}{restarts}"))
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

    /// The last thing that went wrong with it. An exit that was asked for is no failure.
    fn last_failure(&self) -> Option<String> {
        let (mut last, mut requested) = (None, false);
        for kind in self.events.iter().map(|event| &event.kind) {
            if let TaskEventKind::RestartSignal { reason, .. } = kind {
                requested = true;
                last = reason.contains("check").then(|| format!("was restarted: {reason}"));
            } else if matches!(kind, TaskEventKind::Killing { .. } | TaskEventKind::Started) {
                requested = *kind != TaskEventKind::Started;
                last = kind.failure().or(last);
            } else if matches!(kind, TaskEventKind::Restarting { .. }) && !requested {
                last = last.or_else(|| Some("exited with code 0".to_owned()));
            } else if matches!(kind, TaskEventKind::AllocUnhealthy { .. }) {
                // It follows from an earlier failure, which says more.
                last = last.or_else(|| kind.failure());
            } else if !(requested && matches!(kind, TaskEventKind::Terminated { .. })) {
                last = kind.failure().or(last);
            }
        }
        last
    }
}

impl TaskEventKind {
    /// Says what a failure was; nothing for other events.
    #[must_use]
    pub fn failure(&self) -> Option<String> {
        match self {
            Self::Terminated { oom_killed: true, .. } => Some("ran out of memory".to_owned()),
            Self::Terminated { message, .. } if !message.is_empty() => Some(format!("failed: {message}")),
            Self::Terminated { exit_code: 0, signal: 0, .. } => None,
            Self::Terminated { signal, .. } if *signal != 0 => Some(format!("was killed by signal {signal}")),
            Self::Terminated { exit_code, .. } => Some(format!("exited with code {exit_code}")),
            Self::SetupFailure { message }
            | Self::DriverFailure { message }
            | Self::RestoreFailure { message }
            | Self::ArtifactFailure { message }
            | Self::AllocUnhealthy { message } => Some(format!("failed: {message}")),
            Self::Hook { kind, message, .. } if **kind == *Self::FAILED_VALIDATION => {
                Some(format!("failed: {message}"))
            }
            Self::Killing { reason, .. } if !reason.is_empty() && **reason != *Self::EXPIRED => {
                Some(format!("was killed: {reason}"))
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
