//! `-build`: a shell command that runs before its tasks start or restart.

use std::fs::File;
use std::io;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use api::view::JobView;
use frontend::{CommandError, Ui};
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use serde_json::json;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::process::{Child, ChildStdout, Command};

use super::output::Output;
use super::restart::{Tasks, tasks_called};

/// Longer lines of output are printed in pieces.
const MAX_LINE: u64 = 16 << 10;
/// The time for the rest of the output after the command has ended. A daemon that it has started may keep the pipe open.
const LAST_OUTPUT: Duration = Duration::from_millis(500);

/// One `-build`.
pub(super) struct Build {
    /// The name of a job, group or task.
    pub(super) target: String,
    command: String,
    /// Whether its last run has failed.
    pub(super) has_failed: bool,
}

impl Build {
    /// Reads `name=command`.
    pub(super) fn parse(flag: &str) -> Result<Self, CommandError> {
        let parts =
            flag.split_once('=').filter(|(target, command)| !target.is_empty() && !command.trim().is_empty());
        let (target, command) = parts
            .ok_or_else(|| CommandError::usage(format!("-build: expected <name>=<command>, not {flag:?}")))?;
        Ok(Self { target: target.to_owned(), command: command.to_owned(), has_failed: false })
    }

    /// Returns the tasks of a job that need it.
    pub(super) fn tasks(&self, job: &JobView) -> Tasks {
        tasks_called(Some(&self.target), job)
    }

    /// Runs the command to its end, and reports a failure. Cancelling it ends the command.
    pub(super) async fn run(&mut self, output: &Output<'_>) {
        let Self { target, command, .. } = &*self;
        output.say(
            &format!("Building {target}: {command}"),
            "Build",
            json!({ "Name": target, "Command": command }),
        );

        let failure = match run_shell(command, output.ui).await {
            Ok(status) => (!status.success()).then(|| status.to_string()),
            Err(error) => Some(error.to_string()),
        };
        if let Some(reason) = &failure {
            let error = CommandError::because(format!("the build of {target} has failed ({reason})"));
            output.ui.error(&error.hint("Its tasks are left as they are."));
        }
        self.has_failed = failure.is_some();
    }
}

/// A shell that is terminated if it is dropped before its end, along with its process group if it leads one.
struct Shell(Child);

impl Drop for Shell {
    fn drop(&mut self) {
        if let Some(pid) = self.0.id().and_then(|pid| Pid::from_raw(pid.cast_signed())) {
            // It may have ended just now.
            let _ = kill_process_group(pid, Signal::TERM).or_else(|_| kill_process(pid, Signal::TERM));
        }
    }
}

async fn run_shell(script: &str, ui: &Ui) -> io::Result<ExitStatus> {
    let mut command = Command::new("/bin/sh");
    // `eval` puts syntax errors after the redirection.
    command.args(["-c", "exec 2>&1; eval \"$1\"", "sh", script]);
    // In a group of its own it could not ask for a password. On a terminal, Ctrl-C reaches all its processes anyway.
    if File::open("/dev/tty").is_err() {
        command.process_group(0);
    }
    let mut shell = Shell(command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()?);

    let mut printing = std::pin::pin!(print_lines(shell.0.stdout.take().expect("it is piped"), ui));
    tokio::select! {
        () = &mut printing => {}
        _ = shell.0.wait() => drop(tokio::time::timeout(LAST_OUTPUT, printing).await),
    }
    shell.0.wait().await
}

/// Prints to stderr, since stdout may be reserved for JSON.
async fn print_lines(pipe: ChildStdout, ui: &Ui) {
    let (mut reader, mut line) = (BufReader::new(pipe), Vec::new());
    while (&mut reader).take(MAX_LINE).read_until(b'\n', &mut line).await.is_ok_and(|length| length > 0) {
        if ui.is_json() {
            ui.warn(&String::from_utf8_lossy(&line));
        } else {
            ui.raw_err(&line);
        }
        line.clear();
    }
}
