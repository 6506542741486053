//! Commands in a mock task: whatever is asked for does what the block `exec_command` says.
//!
//! Limits: input is not read, and a terminal is only one stream for output and errors.

use std::io::{self, PipeWriter};
use std::sync::Arc;

use driver::{ExecExit, ExecSession, TaskError, TaskId, exit_code};
use tokio::io::AsyncWriteExt as _;
use tokio::net::unix::pipe::Sender;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::config::{Command, Print};
use super::handle::Task;

/// Starts a command, which ends with its task at the latest.
///
/// # Errors
/// The task has ended or has no `exec_command`, or pipes cannot be made.
pub(super) fn start(id: TaskId, task: Arc<Task>, terminal: bool) -> Result<ExecSession, TaskError> {
    let command = task.exec_command()?;
    session(id.clone(), task, command, terminal)
        .map_err(|error| TaskError::Failed { id, reason: format!("cannot make pipes: {error}") })
}

fn session(id: TaskId, task: Arc<Task>, command: Command, terminal: bool) -> io::Result<ExecSession> {
    let Command { run_for, exit_code: code, exit_signal: signal, exit_err_msg, stdout, stderr } = command;
    let (unread, input) = io::pipe()?;
    let (output, to_output) = io::pipe()?;
    let (errors, to_errors) = if terminal {
        (None, to_output.try_clone()?)
    } else {
        let (errors, to_errors) = io::pipe()?;
        (Some(errors.into()), to_errors)
    };
    let end = Instant::now() + run_for;
    // Dropping the set ends the printing.
    let mut printers = JoinSet::new();
    printers.spawn(print(to_output, stdout, end));
    printers.spawn(print(to_errors, stderr, end));
    let exit = async move {
        let _open = unread;
        let ran = async {
            while printers.join_next().await.is_some() {}
            tokio::time::sleep_until(end).await;
        };
        tokio::select! {
            () = ran => {}
            _ = task.wait() => return Err(TaskError::NotRunning(id)),
        }
        match exit_err_msg {
            Some(reason) => Err(TaskError::Failed { id, reason }),
            None => Ok(ExecExit { exit_code: exit_code(code, signal), signal }),
        }
    };
    Ok(ExecSession { input: input.into(), output: output.into(), errors, exit: Box::pin(exit) })
}

/// Prints once, and again as often as there is time before `end`. An error means that nobody reads any more.
async fn print(to: PipeWriter, what: Print, end: Instant) -> io::Result<()> {
    let mut to = Sender::from_owned_fd(to.into())?;
    to.write_all(what.text.as_bytes()).await?;
    for _ in 0..what.repeat {
        if Instant::now() + what.every > end {
            break;
        }
        tokio::time::sleep(what.every).await;
        to.write_all(what.text.as_bytes()).await?;
    }
    Ok(())
}
