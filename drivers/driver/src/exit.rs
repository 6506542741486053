//! Exit results of tasks.

use serde::{Deserialize, Serialize};

/// The end of a task.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExitResult {
    /// Its exit code; 128 and the signal if one killed it.
    pub exit_code: i32,
    /// The signal that killed it; 0 otherwise.
    pub signal: i32,
    /// Whether the kernel killed it for lack of memory.
    pub oom_killed: bool,
    /// The reason why the driver has no exit status, or cannot be sure of it.
    pub err: Option<String>,
    /// The time at which it ended by this host's clock, in nanoseconds since the epoch.
    pub finished_ns: u64,
}

/// Returns the exit code to show of a process: its own, or 128 and the signal that killed it, as shells have it. Scripts
/// that look at the code alone thus never take a killed task for a successful one.
#[must_use]
pub const fn exit_code(code: i32, signal: i32) -> i32 {
    if code == 0 && signal != 0 { 128 + signal } else { code }
}

impl ExitResult {
    /// The exit code of a task whose end nobody saw, as Nomad shows it.
    pub const UNKNOWN_CODE: i32 = -1;

    /// Returns the result of a task that is gone without an exit status.
    #[must_use]
    pub fn unknown(reason: impl Into<String>, finished_ns: u64) -> Self {
        Self { exit_code: Self::UNKNOWN_CODE, err: Some(reason.into()), finished_ns, ..Self::default() }
    }

    /// Returns whether the task did what it should.
    #[must_use]
    pub fn is_success(&self) -> bool {
        self.exit_code == 0 && self.signal == 0 && self.err.is_none()
    }
}
