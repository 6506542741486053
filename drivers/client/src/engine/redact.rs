//! Redaction: a task's tokens and secrets are taken out of its events before they are recorded.
//!
//! Limits: values are found as they were given or rendered, not in other encodings.

use lifecycle::task::Event;
use model::{Name, TaskEventKind};

use crate::shared::credentials::TaskCredentials;

/// Replaces the tokens and secrets of `task` by their references, in every text of an event.
pub(super) fn redact(credentials: &TaskCredentials, task: &str, event: &mut Event) {
    for text in texts(event).into_iter().filter(|text| !text.is_empty()) {
        *text = Name::from(credentials.redact_variables(task, credentials.redact(task, text.to_string())));
    }
}

fn texts(event: &mut Event) -> Vec<&mut Name> {
    match event {
        Event::PrepareFailed { kind, .. } | Event::Note(kind) => texts_of_kind(kind),
        Event::StartFailed { message, .. }
        | Event::InvalidConfig { message }
        | Event::StopFailed { message }
        | Event::KillFailed { message } => vec![message],
        Event::Exited(exit) => vec![&mut exit.error],
        Event::Restart { reason, .. }
        | Event::InputsChanged { reason }
        | Event::Unhealthy { reason }
        | Event::Fail { reason } => vec![reason],
        Event::Start
        | Event::Prepared
        | Event::Started
        | Event::Killed
        | Event::Stop { .. }
        | Event::Interrupted { .. }
        | Event::Overdue { .. }
        | Event::Tick => Vec::new(),
    }
}

fn texts_of_kind(kind: &mut TaskEventKind) -> Vec<&mut Name> {
    match kind {
        TaskEventKind::Setup { message }
        | TaskEventKind::SetupFailure { message }
        | TaskEventKind::Driver { message }
        | TaskEventKind::DriverFailure { message }
        | TaskEventKind::Terminated { message, .. }
        | TaskEventKind::RestoreFailure { message }
        | TaskEventKind::ArtifactFailure { message }
        | TaskEventKind::AllocUnhealthy { message } => vec![message],
        TaskEventKind::Restarting { reason, .. }
        | TaskEventKind::NotRestarting { reason }
        | TaskEventKind::RestartSignal { reason }
        | TaskEventKind::Signaling { reason, .. }
        | TaskEventKind::Killing { reason, .. } => vec![reason],
        TaskEventKind::Killed { error } => vec![error],
        TaskEventKind::Hook { message, details, .. } => details.values_mut().chain([message]).collect(),
        TaskEventKind::Received
        | TaskEventKind::Started
        | TaskEventKind::SiblingFailed { .. }
        | TaskEventKind::LeaderDead
        | TaskEventKind::WaitingShutdownDelay { .. }
        | TaskEventKind::Reattached
        | TaskEventKind::DownloadingArtifacts => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn no_kind_of_event_shows_a_secret_of_its_task() {
        let credentials = TaskCredentials::default();
        credentials.put_secrets("web", BTreeMap::from([("db.word".to_owned(), "hunter2".to_owned())]));
        let events = |text: &str| {
            let text = || Name::from(text);
            let details = BTreeMap::from([(Name::from("path"), text())]);
            [
                Event::Note(TaskEventKind::Driver { message: text() }),
                Event::Note(TaskEventKind::Hook { kind: Name::from("Template"), message: text(), details }),
                Event::PrepareFailed {
                    kind: TaskEventKind::SetupFailure { message: text() },
                    recoverable: true,
                },
                Event::StartFailed { message: text(), recoverable: false },
                Event::Fail { reason: text() },
            ]
        };
        let mut shown = events("no file /srv/hunter2");
        for event in &mut shown {
            redact(&credentials, "web", event);
        }
        assert_eq!(shown, events("no file /srv/${secret.db.word}"));
    }
}
