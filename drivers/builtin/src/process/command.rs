//! Commands in a running task: their streams, and how they end.

use std::io;

use driver::{ExecExit, ExecRequest, ExecSession, TaskError, exit_code};
use executor::Command;
use executor::link::RunningCommand;
use sandbox::streams::Streams;
use tokio::io::AsyncReadExt;
use tokio::net::UnixStream;

use super::handle::Task;

/// The value of `TERM`: most terminals are compatible with `xterm`.
const TERMINAL: &str = "xterm";

/// Starts a command in a task. `candidates` are the places of its program.
pub(super) async fn start(
    task: &Task,
    request: ExecRequest,
    candidates: Vec<String>,
) -> Result<ExecSession, TaskError> {
    let made = match request.terminal {
        Some(size) => {
            let (rows, columns) = (size.rows, size.columns);
            let open = move |pid| Streams::terminal_beside(pid, rows, columns).ok();
            let inside =
                task.ask(move |executor| Ok(executor.task().and_then(|first| open(first.pid)))).await?;
            // One of the host works too, though an isolated task cannot name it.
            inside.map_or_else(|| Streams::terminal(rows, columns), Ok)
        }
        None => Streams::pipes(),
    };
    let Streams { of_command, input, output, errors } = made.map_err(|error| task.failed(&error))?;
    let terminal = request.terminal.is_some();
    let env = if terminal { vec![("TERM".to_owned(), TERMINAL.to_owned())] } else { Vec::new() };
    let command = Command { candidates, args: request.command, env, terminal };
    let running = task.ask(move |executor| executor.run(command, of_command)).await?;
    let (not_running, failed) = (TaskError::NotRunning(task.id().clone()), task.id().clone());
    let exit = Box::pin(async move {
        match exit(running).await {
            Ok(Some(exit)) => Ok(exit),
            Ok(None) => Err(not_running),
            Err(error) => Err(TaskError::Failed { id: failed, reason: error.to_string() }),
        }
    });
    Ok(ExecSession { input, output, errors, exit })
}

/// Waits for the message that says how a command ended; `None` when the task ended first.
async fn exit(running: RunningCommand) -> io::Result<Option<ExecExit>> {
    let stream = running.into_stream();
    stream.set_nonblocking(true)?;
    let mut stream = UnixStream::from_std(stream)?;
    let length = match stream.read_u32().await {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
        Err(error) if error.kind() == io::ErrorKind::ConnectionReset => return Ok(None),
        length => length? as usize,
    };
    if length > RunningCommand::MAX_MESSAGE {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "the executor's message is too long"));
    }
    let mut message = vec![0; length];
    stream.read_exact(&mut message).await?;
    let exit = RunningCommand::exit(&message).map_err(io::Error::other)?;
    Ok(Some(ExecExit { exit_code: exit_code(exit.code, exit.signal), signal: exit.signal }))
}
