//! Task events in words.

use model::{Nanos, TaskEvent, TaskEventKind};
use serde_json::{Map, Value, json};

/// The texts and fields of a kind of event in the API.
struct Words {
    kind: &'static str,
    display: String,
    /// Legacy fields of the event itself, by name.
    fields: Vec<(&'static str, Value)>,
    details: Vec<(&'static str, String)>,
}

impl Words {
    fn new(kind: &'static str, display: impl Into<String>) -> Self {
        Self { kind, display: display.into(), fields: Vec::new(), details: Vec::new() }
    }

    fn field(mut self, name: &'static str, value: impl Into<Value>) -> Self {
        self.fields.push((name, value.into()));
        self
    }

    fn detail(mut self, name: &'static str, value: impl ToString) -> Self {
        self.details.push((name, value.to_string()));
        self
    }

    /// A text that is shown, is a legacy field, and is a detail.
    fn message(kind: &'static str, field: &'static str, detail: &'static str, text: &str) -> Self {
        Self::new(kind, text).field(field, text).detail(detail, text)
    }
}

/// Returns an event's type and its human-readable message.
#[must_use]
pub fn event_words(event: &TaskEvent) -> (String, String) {
    if let TaskEventKind::Hook { kind, message, .. } = &event.kind {
        return (kind.to_string(), message.to_string());
    }
    let words = words(&event.kind);
    (words.kind.to_owned(), words.display)
}

/// One event.
pub(super) fn task_event(event: &TaskEvent) -> Value {
    if let TaskEventKind::Hook { kind, message, details } = &event.kind {
        let field = if **kind == *TaskEventKind::FAILED_VALIDATION { "ValidationError" } else { "Message" };
        return object(event, kind, message, &[(field, Value::from(&**message))], super::strings(details));
    }
    let words = words(&event.kind);
    let details: Map<String, Value> =
        words.details.into_iter().map(|(key, value)| (key.to_owned(), Value::from(value))).collect();
    object(event, words.kind, &words.display, &words.fields, details.into())
}

fn object(event: &TaskEvent, kind: &str, display: &str, fields: &[(&str, Value)], details: Value) -> Value {
    let mut object = json!({
        "Details": details, "DiskLimit": 0, "DisplayMessage": display, "DownloadError": "", "DriverError": "",
        "DriverMessage": "", "ExitCode": 0, "FailedSibling": "", "FailsTask": false, "GenericSource": "",
        "KillError": "", "KillReason": "", "KillTimeout": 0, "Message": "", "RestartReason": "",
        "SetupError": "", "Signal": 0, "StartDelay": 0, "TaskSignal": "", "TaskSignalReason": "",
        "Time": event.time.0, "Type": kind, "ValidationError": "", "VaultError": "",
    });
    for (name, value) in fields {
        object[*name] = value.clone();
    }
    object
}

fn words(kind: &TaskEventKind) -> Words {
    match kind {
        TaskEventKind::Received => Words::new("Received", "Task received by client"),
        TaskEventKind::Setup { message } => Words::message("Task Setup", "Message", "message", message),
        TaskEventKind::SetupFailure { message } => {
            Words::message("Setup Failure", "SetupError", "setup_error", message).field("FailsTask", true)
        }
        TaskEventKind::Driver { message } => {
            Words::message("Driver", "DriverMessage", "driver_message", message)
        }
        TaskEventKind::DriverFailure { message } => {
            Words::message("Driver Failure", "DriverError", "driver_error", message)
        }
        TaskEventKind::Started => Words::new("Started", "Task started by client"),
        TaskEventKind::Terminated { exit_code, signal, oom_killed, message } => {
            terminated(*exit_code, *signal, *oom_killed, message)
        }
        TaskEventKind::Restarting { reason, start_delay } => restarting(reason, *start_delay),
        TaskEventKind::NotRestarting { reason } => {
            Words::message("Not Restarting", "RestartReason", "restart_reason", reason)
                .field("FailsTask", true)
                .detail("fails_task", true)
        }
        TaskEventKind::RestartSignal { reason } => {
            Words::message("Restart Signaled", "RestartReason", "restart_reason", reason)
        }
        TaskEventKind::Signaling { signal, reason } => signaling(signal, reason),
        TaskEventKind::Killing { kill_timeout, reason } => killing(*kill_timeout, reason),
        TaskEventKind::Killed { error } if error.is_empty() => {
            Words::new("Killed", "Task successfully killed")
        }
        TaskEventKind::Killed { error } => Words::message("Killed", "KillError", "kill_error", error),
        TaskEventKind::SiblingFailed { task } => {
            Words::new("Sibling Task Failed", format!("Task's sibling \"{task}\" failed"))
                .field("FailedSibling", &**task)
                .detail("failed_sibling", task)
        }
        TaskEventKind::LeaderDead => Words::new("Leader Task Dead", "Leader Task in Group dead"),
        TaskEventKind::WaitingShutdownDelay { delay } => Words::new(
            "Waiting for shutdown delay",
            format!("Waiting for shutdown_delay of {delay} before killing the task."),
        ),
        TaskEventKind::Reattached => Words::new("Driver", "Task found again after a restart of the client"),
        TaskEventKind::RestoreFailure { message } => Words::new(
            "Failed Restoring Task",
            "failed to restore task; will not run until server is contacted",
        )
        .field("Message", &**message)
        .detail("message", message),
        TaskEventKind::DownloadingArtifacts => {
            Words::new("Downloading Artifacts", "Client is downloading artifacts")
        }
        TaskEventKind::ArtifactFailure { message } => {
            Words::message("Failed Artifact Download", "DownloadError", "download_error", message)
        }
        TaskEventKind::AllocUnhealthy { message } => {
            Words::message("Alloc Unhealthy", "Message", "message", message)
        }
        TaskEventKind::Hook { .. } => Words::new("", ""),
    }
}

fn restarting(reason: &str, start_delay: Nanos) -> Words {
    let why = match reason {
        "" | "Restart within policy" => String::new(),
        reason => format!("{reason} - "),
    };
    Words::new("Restarting", format!("{why}Task restarting in {start_delay}"))
        .field("RestartReason", reason)
        .field("StartDelay", start_delay.0)
        .detail("restart_reason", reason)
        .detail("start_delay", start_delay.0)
}

fn terminated(code: i32, signal: i32, oom_killed: bool, message: &str) -> Words {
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
    let words = Words::new("Terminated", display)
        .field("ExitCode", exit_code)
        .field("Signal", signal)
        .field("Message", message)
        .detail("oom_killed", oom_killed)
        .detail("exit_code", exit_code)
        .detail("signal", signal);
    if message.is_empty() { words } else { words.detail("exit_message", message) }
}

fn signaling(signal: &str, reason: &str) -> Words {
    let display = if reason.is_empty() { "Task being sent a signal" } else { reason };
    let words = Words::new("Signaling", display)
        .field("TaskSignal", signal)
        .field("TaskSignalReason", reason)
        .detail("signal", signal);
    if reason.is_empty() {
        return words;
    }
    words.detail("task_signal_reason", reason).detail("task_signal", in_words(signal))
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

fn killing(kill_timeout: Nanos, reason: &str) -> Words {
    let display = if !reason.is_empty() {
        reason.to_owned()
    } else if kill_timeout == Nanos::ZERO {
        "Sent interrupt".to_owned()
    } else {
        format!("Sent interrupt. Waiting {kill_timeout} before force killing")
    };
    let words =
        Words::new("Killing", display).field("KillTimeout", kill_timeout.0).field("KillReason", reason);
    let words = if reason.is_empty() { words } else { words.detail("kill_reason", reason) };
    let fails = !reason.is_empty() && reason != TaskEventKind::EXPIRED;
    let words = if fails { words.field("FailsTask", true).detail("fails_task", true) } else { words };
    if kill_timeout == Nanos::ZERO { words } else { words.detail("kill_timeout", kill_timeout) }
}

#[cfg(test)]
mod tests {
    use model::Timestamp;

    use super::*;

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
