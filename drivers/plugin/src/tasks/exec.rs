//! Commands in a task: a gRPC stream on the plugin's side, pipes or a terminal on the caller's.

use std::future::pending;
use std::io;
use std::os::fd::OwnedFd;
use std::time::Duration;

use driver::signal::Signal;
use driver::{ExecExit, ExecRequest, ExecSession, TaskError, exit_code};
use grpc::{Code, Receiver, Sender, Status};
use sandbox::relay::Relay;
use sandbox::streams::Streams;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::unix::pipe;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::driver::failed;
use super::wait::State;
use crate::proto::driver::{
    self as proto, ExecInput, ExecOutput, ExecResponse, ExecSetup, Exit, Io, TerminalSize,
};
use crate::session::{CALL, Service};

/// The protocol does not confirm a start, so a refusal is awaited this long. A later one is reported at the exit.
const REFUSAL: Duration = Duration::from_secs(1);
/// The longest delay between the end of a task's commands and the end of the task.
const TOGETHER: Duration = Duration::from_secs(3);
const RESIZE_EVERY: Duration = Duration::from_millis(200);
const BUFFER: usize = 16 << 10;

/// The output of a command, of which the first message may have been read.
struct Output {
    first: Option<ExecOutput>,
    rest: Receiver<ExecOutput>,
}

impl Output {
    async fn next(&mut self) -> io::Result<ExecOutput> {
        if let Some(first) = self.first.take() {
            return Ok(first);
        }
        let message = self.rest.next().await.map_err(|status| io::Error::other(status.message))?;
        message.ok_or_else(|| io::Error::other("the driver did not report the command's exit"))
    }
}

pub(super) async fn start(
    service: &Service,
    mut state: watch::Receiver<State>,
    request: ExecRequest,
) -> Result<ExecSession, TaskError> {
    let record = state.borrow().record.clone();
    let id = record.task;
    let streams =
        request.terminal.map_or_else(Streams::pipes, |size| Streams::terminal(size.rows, size.columns));
    let Streams { of_command, input, output, errors } = streams.map_err(|error| failed(&id, error))?;
    let (to, from) =
        open(service, record.run, &request).await.map_err(|status| failed(&id, status.message))?;
    let mut copying = JoinSet::new();
    match request.terminal {
        Some(_) => copying.spawn(copy_terminal(of_command, to, from)),
        None => copying.spawn(copy_pipes(of_command, to, from)),
    };
    let exit = Box::pin(async move {
        let Some(Ok(exit)) = copying.join_next().await else {
            return Err(failed(&id, "the command was interrupted"));
        };
        let exit = exit.map(|exit| ExecExit {
            exit_code: exit_code(exit.code, exit.signal.clamp(0, 127)),
            signal: exit.signal,
        });
        let by_itself = exit.as_ref().is_ok_and(|exit| exit.exit_code != exit_code(0, Signal::KILL.number()));
        if !by_itself && timeout(TOGETHER, state.wait_for(|state| state.record.exit.is_some())).await.is_ok()
        {
            return Err(TaskError::NotRunning(id));
        }
        exit.map_err(|error| failed(&id, error))
    });
    Ok(ExecSession { input, output, errors, exit })
}

async fn open(
    service: &Service,
    task_id: String,
    request: &ExecRequest,
) -> Result<(Sender<ExecInput>, Output), Status> {
    let (mut to, mut rest) = service.channel.bidi_stream(&service.path("ExecTaskStreaming")).await?;
    let (command, tty) = (request.command.clone(), request.terminal.is_some());
    let setup = Some(ExecSetup { task_id: task_id.clone(), command: command.clone(), tty });
    let size = request.terminal.map(|size| terminal_size((size.rows, size.columns)));
    // If this fails, the response says why.
    let _ = to.send(&ExecInput { setup, size, stdin: None }).await;
    let first = match timeout(REFUSAL, rest.next()).await.unwrap_or(Ok(None)) {
        // A driver without streaming can still run script checks.
        Err(status)
            if !tty && (status.code == Code::Unimplemented || status.message.contains("not support")) =>
        {
            let request = proto::ExecRequest { task_id, command, timeout: Some(CALL.into()) };
            let ExecResponse { stdout, stderr, result } = service.call("ExecTask", &request).await?;
            let whole = |data| Some(Io { data, close: true });
            Some(ExecOutput { stdout: whole(stdout), stderr: whole(stderr), exited: true, result })
        }
        first => first?,
    };
    Ok((to, Output { first, rest }))
}

fn terminal_size((rows, columns): (u16, u16)) -> TerminalSize {
    TerminalSize { height: rows.into(), width: columns.into() }
}

/// Returns the message for some input; no bytes mean its end.
fn typed(bytes: &[u8]) -> ExecInput {
    ExecInput { stdin: Some(Io { data: bytes.to_vec(), close: bytes.is_empty() }), ..ExecInput::default() }
}

async fn copy_pipes(
    [stdin, stdout, stderr]: [OwnedFd; 3],
    mut to: Sender<ExecInput>,
    mut from: Output,
) -> io::Result<Exit> {
    let mut stdin = pipe::Receiver::from_owned_fd(stdin)?;
    let (mut stdout, mut stderr) =
        (pipe::Sender::from_owned_fd(stdout)?, pipe::Sender::from_owned_fd(stderr)?);
    let input = async {
        let mut buffer = vec![0; BUFFER];
        loop {
            let read = stdin.read(&mut buffer).await.unwrap_or(0);
            if to.send(&typed(&buffer[..read])).await.is_err() || read == 0 {
                return pending().await;
            }
        }
    };
    let output = async {
        loop {
            let message = from.next().await?;
            // A reader that has gone does not end the command.
            let _ = stdout.write_all(&message.stdout.unwrap_or_default().data).await;
            let _ = stderr.write_all(&message.stderr.unwrap_or_default().data).await;
            if message.exited {
                return Ok(message.result.unwrap_or_default());
            }
        }
    };
    tokio::select! {
        exit = output => exit,
        never = input => never,
    }
}

async fn copy_terminal(
    [terminal, ..]: [OwnedFd; 3],
    mut to: Sender<ExecInput>,
    mut from: Output,
) -> io::Result<Exit> {
    let terminal = Relay::new(terminal)?;
    let input = async {
        let (mut buffer, mut told) = (vec![0; BUFFER], None);
        loop {
            let size = terminal.size().ok();
            let message = if std::mem::replace(&mut told, size) != size {
                ExecInput { size: size.map(terminal_size), ..ExecInput::default() }
            } else if let Ok(read) = timeout(RESIZE_EVERY, terminal.read(&mut buffer)).await {
                typed(&buffer[..read.unwrap_or(0)])
            } else {
                continue;
            };
            if to.send(&message).await.is_err() || message.stdin.is_some_and(|stdin| stdin.close) {
                return pending().await;
            }
        }
    };
    let output = async {
        loop {
            let message = from.next().await?;
            for stream in [message.stdout, message.stderr] {
                let _ = terminal.write_all(&stream.unwrap_or_default().data).await;
            }
            if message.exited {
                return Ok(message.result.unwrap_or_default());
            }
        }
    };
    tokio::select! {
        exit = output => exit,
        never = input => never,
    }
}
