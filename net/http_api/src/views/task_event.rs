//! Task events in words.

use std::borrow::Cow;
use std::collections::BTreeMap;

use model::{Name, Nanos, TaskEvent, TaskEventKind as Kind};
use schemars::JsonSchema;
use serde::Serialize;

/// Something that happened to a task. Most fields repeat one of its details.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct TaskEventView<'a> {
    details: BTreeMap<&'a str, Cow<'a, str>>,
    disk_limit: i64,
    display_message: Cow<'a, str>,
    download_error: &'a str,
    driver_error: &'a str,
    driver_message: &'a str,
    exit_code: i32,
    failed_sibling: &'a str,
    fails_task: bool,
    generic_source: &'a str,
    kill_error: &'a str,
    kill_reason: &'a str,
    kill_timeout: i64,
    message: &'a str,
    restart_reason: &'a str,
    setup_error: &'a str,
    signal: i32,
    start_delay: i64,
    task_signal: &'a str,
    task_signal_reason: &'a str,
    time: i64,
    #[serde(rename = "Type")]
    kind: &'a str,
    validation_error: &'a str,
    vault_error: &'a str,
}

/// Returns an event's type and its human-readable message.
#[must_use]
pub fn event_words(event: &TaskEvent) -> (String, String) {
    let view = TaskEventView::from(event);
    (view.kind.to_owned(), view.display_message.into_owned())
}

impl<'a> From<&'a TaskEvent> for TaskEventView<'a> {
    fn from(event: &'a TaskEvent) -> Self {
        Self { time: event.time.0, ..Self::of_kind(&event.kind) }
    }
}

impl<'a> TaskEventView<'a> {
    fn of_kind(kind: &'a Kind) -> Self {
        match kind {
            Kind::Received => Self::new("Received", "Task received by client"),
            Kind::Setup { message } => Self { message, ..Self::saying("Task Setup", "message", message) },
            Kind::SetupFailure { message } => Self {
                setup_error: message,
                fails_task: true,
                ..Self::saying("Setup Failure", "setup_error", message)
            },
            Kind::Driver { message } => {
                Self { driver_message: message, ..Self::saying("Driver", "driver_message", message) }
            }
            Kind::DriverFailure { message } => {
                Self { driver_error: message, ..Self::saying("Driver Failure", "driver_error", message) }
            }
            Kind::Started => Self::new("Started", "Task started by client"),
            Kind::Terminated { exit_code, signal, oom_killed, message } => {
                Self::terminated(*exit_code, *signal, *oom_killed, message)
            }
            Kind::Restarting { reason, start_delay } => Self::restarting(reason, *start_delay),
            Kind::NotRestarting { reason } => {
                Self { restart_reason: reason, ..Self::saying("Not Restarting", "restart_reason", reason) }
                    .failing()
            }
            Kind::RestartSignal { reason } => {
                Self { restart_reason: reason, ..Self::saying("Restart Signaled", "restart_reason", reason) }
            }
            Kind::Signaling { signal, reason } => Self::signaling(signal, reason),
            Kind::Killing { kill_timeout, reason } => Self::killing(*kill_timeout, reason),
            Kind::Killed { error } if error.is_empty() => Self::new("Killed", "Task successfully killed"),
            Kind::Killed { error } => {
                Self { kill_error: error, ..Self::saying("Killed", "kill_error", error) }
            }
            Kind::SiblingFailed { task } => {
                let event = Self::new("Sibling Task Failed", format!("Task's sibling \"{task}\" failed"));
                Self { failed_sibling: task, ..event }.detail("failed_sibling", &**task)
            }
            Kind::LeaderDead => Self::new("Leader Task Dead", "Leader Task in Group dead"),
            Kind::WaitingShutdownDelay { delay } => Self::new(
                "Waiting for shutdown delay",
                format!("Waiting for shutdown_delay of {delay} before killing the task."),
            ),
            Kind::Reattached => Self::new("Driver", "Task found again after a restart of the client"),
            Kind::RestoreFailure { message } => {
                let display = "failed to restore task; will not run until server is contacted";
                Self { message, ..Self::new("Failed Restoring Task", display) }.detail("message", &**message)
            }
            Kind::DownloadingArtifacts => {
                Self::new("Downloading Artifacts", "Client is downloading artifacts")
            }
            Kind::ArtifactFailure { message } => Self {
                download_error: message,
                ..Self::saying("Failed Artifact Download", "download_error", message)
            },
            Kind::AllocUnhealthy { message } => {
                Self { message, ..Self::saying("Alloc Unhealthy", "message", message) }
            }
            Kind::Hook { kind, message, details } => Self::hook(kind, message, details),
        }
    }

    fn new(kind: &'a str, display: impl Into<Cow<'a, str>>) -> Self {
        Self { kind, display_message: display.into(), ..Self::default() }
    }

    /// An event whose text is both shown and a detail.
    fn saying(kind: &'a str, detail: &'a str, text: &'a str) -> Self {
        Self::new(kind, text).detail(detail, text)
    }

    fn detail(mut self, name: &'a str, value: impl Into<Cow<'a, str>>) -> Self {
        self.details.insert(name, value.into());
        self
    }

    fn failing(self) -> Self {
        Self { fails_task: true, ..self }.detail("fails_task", "true")
    }

    fn hook(kind: &'a str, message: &'a str, details: &'a BTreeMap<Name, Name>) -> Self {
        let event = details
            .iter()
            .fold(Self::new(kind, message), |event, (name, value)| event.detail(name, &**value));
        if kind == Kind::FAILED_VALIDATION {
            Self { validation_error: message, ..event }
        } else {
            Self { message, ..event }
        }
    }

    fn restarting(reason: &'a str, start_delay: Nanos) -> Self {
        let why = match reason {
            "" | "Restart within policy" => String::new(),
            reason => format!("{reason} - "),
        };
        let event = Self::new("Restarting", format!("{why}Task restarting in {start_delay}"));
        Self { restart_reason: reason, start_delay: start_delay.0, ..event }
            .detail("restart_reason", reason)
            .detail("start_delay", start_delay.0.to_string())
    }

    fn terminated(code: i32, signal: i32, oom_killed: bool, message: &'a str) -> Self {
        // Older clients report 0 for what a signal ended.
        let exit_code = if code == 0 && signal != 0 { 128 + signal } else { code };
        let mut display = format!("Exit Code: {exit_code}");
        if signal != 0 {
            display.push_str(&format!(", Signal: {signal}"));
        }
        if oom_killed {
            display.push_str(", OOM Killed");
        }
        if !message.is_empty() {
            display.push_str(&format!(", Exit Message: \"{message}\""));
        }

        let event = Self { exit_code, signal, message, ..Self::new("Terminated", display) }
            .detail("oom_killed", oom_killed.to_string())
            .detail("exit_code", exit_code.to_string())
            .detail("signal", signal.to_string());
        if message.is_empty() { event } else { event.detail("exit_message", message) }
    }

    fn signaling(signal: &'a str, reason: &'a str) -> Self {
        let event = if reason.is_empty() {
            Self::new("Signaling", "Task being sent a signal")
        } else {
            Self::saying("Signaling", "task_signal_reason", reason).detail("task_signal", in_words(signal))
        };
        Self { task_signal: signal, task_signal_reason: reason, ..event }.detail("signal", signal)
    }

    fn killing(timeout: Nanos, reason: &'a str) -> Self {
        let event = match reason {
            "" if timeout == Nanos::ZERO => Self::new("Killing", "Sent interrupt"),
            "" => Self::new("Killing", format!("Sent interrupt. Waiting {timeout} before force killing")),
            Kind::EXPIRED => Self::saying("Killing", "kill_reason", reason),
            _ => Self::saying("Killing", "kill_reason", reason).failing(),
        };
        let event = Self { kill_timeout: timeout.0, kill_reason: reason, ..event };
        if timeout == Nanos::ZERO { event } else { event.detail("kill_timeout", timeout.to_string()) }
    }
}

/// A signal as the operating system describes it, as far as templates usually send it.
fn in_words(signal: &str) -> &str {
    match signal {
        "SIGHUP" => "hangup",
        "SIGINT" => "interrupt",
        "SIGQUIT" => "quit",
        "SIGUSR1" => "user defined signal 1",
        "SIGUSR2" => "user defined signal 2",
        "SIGTERM" => "terminated",
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use model::{TaskEventKind, Timestamp};
    use serde_json::{Value, json};

    use super::*;

    fn task_event(event: &TaskEvent) -> Value {
        json!(TaskEventView::from(event))
    }

    #[test]
    fn events_read_as_recorded() {
        let event = |kind| task_event(&TaskEvent { time: Timestamp(7), kind });
        let exit = |exit_code, signal| {
            let message = "".into();
            event(TaskEventKind::Terminated { exit_code, signal, oom_killed: signal == 9, message })
        };
        for killed in [exit(137, 9), exit(0, 9)] {
            assert_eq!(killed["DisplayMessage"], "Exit Code: 137, Signal: 9, OOM Killed");
            assert_eq!((&killed["ExitCode"], &killed["Details"]["exit_code"]), (&json!(137), &json!("137")));
        }
        let exit = exit(0, 0);
        assert_eq!(exit["DisplayMessage"], "Exit Code: 0");
        assert_eq!(exit["Details"], json!({"oom_killed": "false", "exit_code": "0", "signal": "0"}));
        let killing = event(TaskEventKind::Killing { kill_timeout: Nanos::from_secs(5), reason: "".into() });
        assert_eq!(killing["DisplayMessage"], "Sent interrupt. Waiting 5s before force killing");
        assert_eq!(killing["Details"], json!({"kill_timeout": "5s"}));
        let restarting = event(TaskEventKind::Restarting {
            reason: "Restart within policy".into(),
            start_delay: Nanos(1_166_446_284),
        });
        assert_eq!(restarting["DisplayMessage"], "Task restarting in 1.166446284s");
        let delayed = event(TaskEventKind::Restarting {
            reason: "Exceeded allowed attempts, applying a delay".into(),
            start_delay: Nanos::from_secs(9),
        });
        let text = "Exceeded allowed attempts, applying a delay - Task restarting in 9s";
        assert_eq!(delayed["DisplayMessage"], text);
    }

    #[test]
    fn a_task_that_was_not_restored_has_the_reason_in_its_details() {
        let kind = TaskEventKind::RestoreFailure { message: "its process is gone".into() };
        let event = task_event(&TaskEvent { time: Timestamp(7), kind });
        assert_eq!(event["DisplayMessage"], "failed to restore task; will not run until server is contacted");
        assert_eq!(event["Details"]["message"], "its process is gone");
    }

    #[test]
    fn a_reason_is_all_that_is_said_of_signals_and_ends() {
        let event = |kind| task_event(&TaskEvent { time: Timestamp(7), kind });
        let signaling = |signal: &str, reason: &str| {
            event(TaskEventKind::Signaling { signal: signal.into(), reason: reason.into() })
        };
        let rendered = signaling("SIGHUP", "Template re-rendered");
        assert_eq!(rendered["DisplayMessage"], "Template re-rendered");
        assert_eq!(rendered["Details"]["task_signal"], "hangup");
        let asked = signaling("SIGWINCH", "");
        assert_eq!(asked["DisplayMessage"], "Task being sent a signal");
        assert_eq!(asked["Details"], json!({"signal": "SIGWINCH"}));
        let reason = "allocation exceeded max_run_duration";
        let kill_timeout = Nanos::from_secs(5);
        let killing = event(TaskEventKind::Killing { kill_timeout, reason: reason.into() });
        assert_eq!(killing["DisplayMessage"], reason);
    }

    #[test]
    fn a_kill_says_whether_it_fails_the_task() {
        let fails = |reason: &str| {
            let kind = TaskEventKind::Killing { kill_timeout: Nanos::from_secs(5), reason: reason.into() };
            let event = task_event(&TaskEvent { time: Timestamp(7), kind });
            (event["FailsTask"].clone(), event["Details"]["fails_task"].clone())
        };
        assert_eq!(fails("Template script failed, task is being killed"), (json!(true), json!("true")));
        for harmless in ["", TaskEventKind::EXPIRED] {
            assert_eq!(fails(harmless), (json!(false), Value::Null));
        }
    }
}
