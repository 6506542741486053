//! One call of a plugin program, bounded in time and output. A call that is given up is killed with its children.
//!
//! Limits: the last [`MAX_STDERR`] bytes of stderr are kept. A call outlives an agent that is killed.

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

/// Runs a program with `input` on its stdin until it exits.
pub(crate) async fn call(
    command: &mut Command,
    input: &[u8],
    timeout: Duration,
    max_answer: usize,
) -> Result<Output, CallError> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut group = Group(command.process_group(0).spawn()?);
    let (mut stdout, mut stderr) = (Vec::new(), Vec::new());
    let finish = async {
        let mut pipes = Box::pin(try_join3(
            write_input(group.0.stdin.take(), input),
            read_answer(group.0.stdout.take(), &mut stdout, max_answer),
            read_tail(group.0.stderr.take(), &mut stderr),
        ));
        let transferred = tokio::select! {
            transferred = &mut pipes => Some(transferred),
            _ = group.0.wait() => tokio::time::timeout(LINGER, &mut pipes).await.ok(),
        };
        transferred.transpose()?;
        group.0.wait().await.map_err(CallError::Io)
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

/// A plugin that is killed with its children if it is given up.
struct Group(Child);

impl Drop for Group {
    fn drop(&mut self) {
        // It has an id only until it is reaped, so the group cannot be somebody else's.
        if let Some(leader) = self.0.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)) {
            let _ = kill_process_group(leader, Signal::KILL);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn shell(script: &str) -> Result<Output, CallError> {
        call(Command::new("sh").args(["-c", script]), b"input", Duration::from_secs(60), 100).await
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
}
