//! A command in a running container, besides its task.
//!
//! The daemon has no call that ends such a command. Where it runs on this host the command's processes are killed directly;
//! a remote daemon's command goes on until it notices that nobody listens.

use std::os::fd::OwnedFd;
use std::time::Duration;

use driver::{ExecExit, ExecRequest, ExecSession, TaskError, TaskId, TerminalSize, exit_code};
use sandbox::pidfd::PidFd;
use sandbox::relay::Relay;
use sandbox::streams::Streams;
use serde_json::json;
use tokio::io::AsyncWriteExt;
use tokio::net::unix::pipe;
use tokio::task::JoinSet;

use crate::answer::{Answer, Cut, id};
use crate::api::{Call, Input};
use crate::daemon::{Connection, reason};
use crate::exit::code_and_signal;

/// The number of polls, and the pause between them, while the daemon starts a command.
const STARTS: usize = 2_000;
const SOON: Duration = Duration::from_millis(5);
/// The maximum number of polls for the end of a command, and for that of its task, which may come later.
const TOGETHER: usize = 100;
/// The interval at which the size of a terminal is checked.
const RESIZED: Duration = Duration::from_millis(200);
const BUFFER: usize = 16 << 10;

/// The container in which a command runs.
pub(crate) struct ExecTarget {
    pub(crate) connection: Connection,
    pub(crate) container: String,
    pub(crate) task: TaskId,
    /// Whether the daemon's processes are this host's.
    pub(crate) local: bool,
}

/// Starts a command.
///
/// # Errors
/// The daemon's words, such as that there is no such program.
pub(crate) async fn start(place: ExecTarget, request: ExecRequest) -> Result<ExecSession, TaskError> {
    let failed = |reason: String| TaskError::Failed { id: place.task.clone(), reason };
    let made = match request.terminal {
        Some(size) => Streams::terminal(size.rows, size.columns),
        None => Streams::pipes(),
    };
    let Streams { of_command, input, output, errors } = made.map_err(|error| failed(error.to_string()))?;
    let api = &place.connection.api;
    let tty = request.terminal.is_some();
    let config = json!({
        "AttachStdin": true, "AttachStdout": true, "AttachStderr": true, "Tty": tty, "Cmd": request.command,
    });
    let create = Call::new("POST", &format!("/containers/{}/exec", place.container)).json(&config);
    let exec =
        api.json(create).await.and_then(|created| id(&created)).map_err(|error| failed(reason(&error)))?;
    let attach =
        Call::new("POST", &format!("/exec/{exec}/start")).json(&json!({ "Detach": false, "Tty": tty }));
    let (mut from, to) = api.attach(attach).await.map_err(|error| failed(reason(&error)))?;
    let pid = match running(&place.connection, &exec).await {
        Ok(pid) => pid,
        Err(Some(reason)) => return Err(failed(reason)),
        Err(None) if place.connection.libpod.is_some() => {
            unless_refused(&mut from).await.map_err(failed)?;
            0
        }
        Err(None) => return Err(failed(first_words(&mut from).await)),
    };
    let killer = Killer(place.local.then(|| own_process(pid, &place.container)).flatten());
    let mut copies = JoinSet::new();
    match request.terminal {
        Some(size) => {
            let [terminal, ..] = of_command;
            let terminal = Relay::new(terminal).map_err(|error| failed(error.to_string()))?;
            let (connection, exec) = (place.connection.clone(), exec.clone());
            copies.spawn(async move {
                let inputs = async {
                    tokio::join!(type_in(&terminal, to), resize(connection, &exec, &terminal, size))
                };
                until(print(&terminal, from), inputs).await;
            });
        }
        None => {
            let [stdin, stdout, stderr] = of_command;
            copies.spawn(until(hand_on(from, stdout, stderr), feed(stdin, to)));
        }
    }
    let exit = Box::pin(async move {
        let mut killer = killer;
        // The daemon ends the output when the command has ended.
        copies.join_next().await;
        let exit = exit(&place, &exec).await;
        killer.0 = None;
        exit
    });
    Ok(ExecSession { input, output, errors, exit })
}

/// Copies both ways until the command's output ends; everything of ours is closed then.
async fn until<T>(output: impl Future<Output = ()>, input: impl Future<Output = T>) {
    let input = async {
        input.await;
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = output => {}
        () = input => {}
    }
}

/// Waits until a command runs or has run; returns its pid. `None` when it could not be started: its output says why.
async fn running(connection: &Connection, exec: &str) -> Result<i32, Option<String>> {
    let path = format!("/exec/{exec}/json");
    for _ in 0..STARTS {
        let found = connection.api.get(&path).await.map_err(|error| Some(reason(&error)))?;
        if let Some(pid) = found["Pid"].as_i64().filter(|pid| *pid > 0) {
            return Ok(i32::try_from(pid).unwrap_or(0));
        }
        // Podman shows an exit code of 0 before the start.
        let is_early = connection.libpod.is_some() && found["CanRemove"] == false;
        if !is_early && found["Running"] == false && found["ExitCode"].is_i64() {
            return Err(None);
        }
        tokio::time::sleep(SOON).await;
    }
    Err(Some("the daemon does not start the command".to_owned()))
}

/// Podman forgets the pid of a command that has ended, so only the output tells a short one from one that never started.
async fn unless_refused(output: &mut Answer) -> Result<(), String> {
    let first = tokio::time::timeout(Duration::from_secs(10), output.next_words()).await.unwrap_or_default();
    match first.strip_prefix("Error: ") {
        Some(reason) if reason.contains("OCI ") => Err(reason.trim().to_owned()),
        _ => Ok(()),
    }
}

async fn first_words(output: &mut Answer) -> String {
    match tokio::time::timeout(Duration::from_secs(1), output.next_words()).await {
        Ok(words) if !words.is_empty() => words.trim().to_owned(),
        _ => "the daemon cannot start the command".to_owned(),
    }
}

async fn exit(place: &ExecTarget, exec: &str) -> Result<ExecExit, TaskError> {
    let api = &place.connection.api;
    let path = format!("/exec/{exec}/json");
    let mut code = None;
    for _ in 0..TOGETHER {
        match api.get(&path).await {
            Ok(found) if found["Running"] == false => code = found["ExitCode"].as_i64().or(code),
            Ok(_) => {}
            Err(_) => return Err(TaskError::NotRunning(place.task.clone())),
        }
        let killed = code.is_some_and(|code| code_and_signal(code).1 == 9);
        if let Some(code) = code.filter(|_| !killed) {
            let (exit_code, signal) = code_and_signal(code);
            return Ok(ExecExit { exit_code, signal });
        }
        // Whoever was killed may have been killed with everything else.
        let found = place.connection.state(&place.container).await;
        let runs = found.is_ok_and(|state| state.running);
        if !runs {
            return Err(TaskError::NotRunning(place.task.clone()));
        }
        tokio::time::sleep(SOON).await;
    }
    match code {
        Some(_) => Ok(ExecExit { exit_code: exit_code(0, 9), signal: 9 }),
        None => {
            let reason = "the command hung up and goes on".to_owned();
            Err(TaskError::Failed { id: place.task.clone(), reason })
        }
    }
}

/// Kills a command that nobody wants any more.
struct Killer(Option<PidFd>);

impl Drop for Killer {
    fn drop(&mut self) {
        let Some(process) = &self.0 else { return };
        for pid in sandbox::descendants::of(process.pid()) {
            // Those that have ended meanwhile need no killing.
            let _ = PidFd::open(pid).and_then(|child| child.signal(9));
        }
        let _ = process.signal(9);
    }
}

/// Returns a process if it is one of the container: the daemon may count in another namespace than this agent.
pub(crate) fn own_process(pid: i32, container: &str) -> Option<PidFd> {
    let process = PidFd::open(pid).ok().filter(|_| os::IS_LINUX)?;
    let groups = std::fs::read_to_string(format!("/proc/{pid}/cgroup")).ok()?;
    groups.contains(container).then_some(process)
}

/// From the pipe of the one who asked to the command.
async fn feed(from: OwnedFd, mut to: Input) {
    let Ok(mut from) = pipe::Receiver::from_owned_fd(from) else { return };
    // Either side may go at any time.
    let _ = tokio::io::copy(&mut from, &mut to).await;
    let _ = to.shutdown().await;
}

/// From the command to the pipes of the one who asked.
async fn hand_on(mut from: Answer, stdout: OwnedFd, stderr: OwnedFd) {
    let (Ok(mut stdout), Ok(mut stderr)) =
        (pipe::Sender::from_owned_fd(stdout), pipe::Sender::from_owned_fd(stderr))
    else {
        return;
    };
    while let Ok(Some(message)) = from.message(Cut::AsItComes).await {
        let to = if message.of_errors { &mut stderr } else { &mut stdout };
        // A reader that has gone does not end the command.
        let _ = to.write_all(&message.bytes).await;
    }
}

async fn type_in(terminal: &Relay, mut to: Input) {
    let mut buffer = vec![0; BUFFER];
    while let Ok(read) = terminal.read(&mut buffer).await
        && read > 0
        && to.write_all(&buffer[..read]).await.is_ok()
        && to.flush().await.is_ok()
    {}
}

async fn print(terminal: &Relay, mut from: Answer) {
    while let Ok(Some(message)) = from.message(Cut::AsItComes).await {
        let _ = terminal.write_all(&message.bytes).await;
    }
}

/// Gives the command's terminal the size of the one that is looked at, whenever that changes.
async fn resize(connection: Connection, exec: &str, terminal: &Relay, first: TerminalSize) {
    let mut wanted = (first.rows, first.columns);
    let mut told = None;
    loop {
        if told != Some(wanted) {
            let path = format!("/exec/{exec}/resize?h={}&w={}", wanted.0, wanted.1);
            let resized = connection.api.order("POST", &path).await;
            told = resized.is_ok().then_some(wanted);
        }
        tokio::time::sleep(RESIZED).await;
        let Ok(size) = terminal.size() else { return };
        wanted = size;
    }
}
