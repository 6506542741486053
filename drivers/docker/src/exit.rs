//! Exit results of containers, as the daemon reports them.

use driver::ExitResult;
use jiff::Timestamp;
use serde_json::Value;

use crate::answer::text;

/// Codes above this one mean a signal, as shells have it. A program can end with such a code by itself, and the daemon
/// does not tell the two apart.
const SIGNALS: i64 = 128;
const LAST_SIGNAL: i64 = 31;
/// The code after SIGKILL.
pub(crate) const KILLED: i64 = SIGNALS + 9;

/// The state of a container.
#[derive(Debug, Default)]
pub(crate) struct ContainerState {
    pub(crate) running: bool,
    pub(crate) oom_killed: bool,
    pub(crate) exit_code: i64,
    pub(crate) error: Option<String>,
    pub(crate) started_at: Option<String>,
    pub(crate) finished_at: Option<String>,
}

impl ContainerState {
    /// Whether the container has run to its end.
    pub(crate) const fn has_ended(&self) -> bool {
        !self.running && self.finished_at.is_some()
    }

    /// Reads the `State` of a container.
    pub(crate) fn of(state: &Value) -> Self {
        Self {
            running: state["Running"] == true,
            oom_killed: state["OOMKilled"] == true,
            exit_code: state["ExitCode"].as_i64().unwrap_or(0),
            error: text(&state["Error"]),
            started_at: text(&state["StartedAt"]),
            finished_at: text(&state["FinishedAt"]),
        }
    }
}

/// Returns code and signal of a process that ended with `code`.
pub(crate) fn code_and_signal(code: i64) -> (i32, i32) {
    let number = i32::try_from(code).unwrap_or(i32::MAX);
    if (SIGNALS + 1..=SIGNALS + LAST_SIGNAL).contains(&code) { (number, number - 128) } else { (number, 0) }
}

/// Returns the end of a container that does not run any more. `signalled` tells whether this driver sent it a signal:
/// without one, and with enough memory, its code is taken for its own.
pub(crate) fn exit_result(state: &ContainerState, signalled: bool, now_ns: u64) -> ExitResult {
    let (code, oom_killed) = (state.exit_code, state.oom_killed);
    let (exit_code, signal) = match signalled || oom_killed {
        true => code_and_signal(code),
        false => (i32::try_from(code).unwrap_or(i32::MAX), 0),
    };
    ExitResult {
        exit_code,
        signal,
        oom_killed,
        err: state.error.clone(),
        finished_ns: state.finished_at.as_deref().and_then(nanoseconds).unwrap_or(now_ns),
    }
}

/// Reads a time of the daemon's; `None` for one that has not come.
pub(crate) fn nanoseconds(text: &str) -> Option<u64> {
    let time: Timestamp = text.parse().ok()?;
    u64::try_from(time.as_nanosecond()).ok().filter(|time| *time > 0)
}

/// Converts a time of the daemon's to this host's clock by the date in its `info`. Without one, it is taken for now.
pub(crate) fn by_own_clock(time: u64, info: &Value, now_ns: u64) -> u64 {
    let age = info["SystemTime"].as_str().and_then(nanoseconds).map_or(0, |date| date.saturating_sub(time));
    now_ns.saturating_sub(age)
}

/// Returns the time of this host, in nanoseconds since the epoch.
pub(crate) fn now_ns() -> u64 {
    u64::try_from(Timestamp::now().as_nanosecond()).unwrap_or(0)
}
