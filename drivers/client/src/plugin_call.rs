//! One call of a plugin program, bounded in time and output. A call that is given up is killed with its children.
//!
//! Limits: the last [`MAX_STDERR`] bytes of stderr are kept. On a host without `/bin/sh`, a call outlives an agent that is killed.

use std::io;
use std::process::{Output, Stdio};
use std::time::Duration;

use futures::future::try_join3;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command};

const MAX_STDERR: usize = 1_024;
/// The wait for more output after the exit. A helper, such as a FUSE daemon, may never close the pipes.
const LINGER: Duration = Duration::from_secs(1);

/// The reason why a call has no outcome.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CallError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("timeout: no answer within {0:?}")]
    Timeout(Duration),
    #[error("its answer is longer than {0} bytes")]
    TooLong(usize),
}

/// Runs a program with `input` on its stdin until it exits. Its `stderr` is read if it is a pipe.
pub(crate) async fn call(
    command: &mut Command,
    input: &[u8],
    stderr: Stdio,
    timeout: Duration,
    max_answer: usize,
) -> Result<Output, CallError> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(stderr);
    let mut group = Group::spawn(command)?;
    let (mut stdout, mut stderr) = (Vec::new(), Vec::new());
    let finish = async {
        let mut pipes = Box::pin(try_join3(
            write_input(group.plugin.stdin.take(), input),
            read_answer(group.plugin.stdout.take(), &mut stdout, max_answer),
            read_tail(group.plugin.stderr.take(), &mut stderr),
        ));
        let transferred = tokio::select! {
            transferred = &mut pipes => Some(transferred),
            _ = group.plugin.wait() => tokio::time::timeout(LINGER, &mut pipes).await.ok(),
        };
        transferred.transpose()?;
        group.plugin.wait().await.map_err(CallError::Io)
    };
    let status = tokio::time::timeout(timeout, finish).await.map_err(|_| CallError::Timeout(timeout))??;
    Ok(Output { status, stdout, stderr })
}

async fn write_input(pipe: Option<ChildStdin>, input: &[u8]) -> Result<(), CallError> {
    let Some(mut pipe) = pipe else { return Ok(()) };
    match pipe.write_all(input).await {
        // A program need not read its input.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written.map_err(CallError::Io),
    }
}

async fn read_answer(pipe: Option<ChildStdout>, answer: &mut Vec<u8>, max: usize) -> Result<(), CallError> {
    let Some(mut pipe) = pipe else { return Ok(()) };
    while pipe.read_buf(answer).await? > 0 {
        if answer.len() > max {
            return Err(CallError::TooLong(max));
        }
    }
    Ok(())
}

async fn read_tail(pipe: Option<ChildStderr>, tail: &mut Vec<u8>) -> Result<(), CallError> {
    let Some(mut pipe) = pipe else { return Ok(()) };
    while pipe.read_buf(tail).await? > 0 {
        let excess = tail.len().saturating_sub(MAX_STDERR);
        tail.drain(..excess);
    }
    Ok(())
}

/// A plugin that is killed with its children if it is given up, or if the agent dies.
struct Group {
    plugin: Child,
    /// Kills the group when the agent's end of its stdin closes. A parent-death signal would miss the plugin's children.
    watchdog: Option<Child>,
}

impl Group {
    fn spawn(command: &mut Command) -> io::Result<Self> {
        let plugin = command.process_group(0).spawn()?;
        let watchdog = plugin.id().and_then(|leader| {
            let mut shell = Command::new("/bin/sh");
            shell.args(["-c", "read line; kill -s KILL 0"]).env_clear().process_group(leader.cast_signed());
            shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
            shell.spawn().inspect_err(|error| tracing::debug!(%error, "a plugin has no watchdog")).ok()
        });
        Ok(Self { plugin, watchdog })
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        // Before its stdin closes, so that the helpers of a finished call live on.
        if let Some(watchdog) = &mut self.watchdog {
            let _ = watchdog.start_kill();
        }
        // It has an id only until it is reaped, so the group cannot be somebody else's.
        if let Some(leader) = self.plugin.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)) {
            let _ = kill_process_group(leader, Signal::KILL);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn shell(script: &str) -> Result<Output, CallError> {
        call(Command::new("sh").args(["-c", script]), b"input", Stdio::piped(), Duration::from_secs(60), 100)
            .await
    }

    #[tokio::test]
    async fn output_is_bounded_while_it_is_read() {
        assert!(matches!(shell("yes").await, Err(CallError::TooLong(100))));
        let stderr = shell("seq 9999 >&2").await.expect("output").stderr;
        assert!(stderr.len() == MAX_STDERR && stderr.ends_with(b"9999\n"));
    }

    #[tokio::test]
    async fn a_helper_that_holds_the_pipes_is_not_awaited() {
        let output = shell("cat; while echo >&2; do sleep 0.1; done &").await.expect("output");
        assert_eq!(output.stdout, b"input");
    }

    /// Starts a plugin whose child echoes its input, and which then runs `rest`.
    async fn with_child(rest: &str) -> (Group, ChildStdin, ChildStdout) {
        let mut command = Command::new("sh");
        command.arg("-c").arg(format!("exec 3<&0; cat <&3 & echo; {rest}"));
        let mut group = Group::spawn(command.stdin(Stdio::piped()).stdout(Stdio::piped())).expect("shell");
        let stdin = group.plugin.stdin.take().expect("stdin");
        let mut stdout = group.plugin.stdout.take().expect("stdout");
        stdout.read_u8().await.expect("started");
        (group, stdin, stdout)
    }

    async fn assert_closes(mut stdout: ChildStdout) {
        let read = tokio::time::timeout(Duration::from_secs(60), stdout.read_u8()).await;
        read.expect("the child has ended").expect_err("no more output");
    }

    #[tokio::test]
    async fn a_call_that_is_given_up_ends_with_its_children() {
        let (group, _stdin, stdout) = with_child("wait").await;
        drop(group);
        assert_closes(stdout).await;
    }

    #[tokio::test]
    async fn a_call_ends_with_its_children_when_the_agents_files_close() {
        let (mut group, _stdin, stdout) = with_child("wait").await;
        group.watchdog.as_mut().expect("watchdog").stdin = None;
        assert_closes(stdout).await;
    }

    #[tokio::test]
    async fn the_helper_of_a_finished_call_lives_on() {
        let (mut group, mut stdin, mut stdout) = with_child("exit").await;
        group.plugin.wait().await.expect("exit");
        drop(group);
        stdin.write_u8(7).await.expect("written");
        assert_eq!(stdout.read_u8().await.expect("echoed"), 7);
    }
}
