//! `-detach`: the command runs again in a session of its own, and the first process waits until the jobs have settled.
//!
//! Until then the cluster prints to the caller's stdout and stderr, and afterwards to its log. Its stdin is a socket,
//! which brings a job file `-` and takes the exit code back.

use std::fs::File;
use std::io::{self, Write as _};
use std::os::fd::OwnedFd;
use std::os::unix::fs::FileExt as _;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Child, Command};
use std::time::Duration;

use frontend::{CommandError, CommandResult, Context, Exit};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::signal::unix::{SignalKind, signal};

use super::DevArgs;
use super::control::terminate;

/// A log that outgrows this is cut down to its last [`KEPT_LOG_BYTES`].
const MAX_LOG_BYTES: u64 = 32 << 20;
const KEPT_LOG_BYTES: usize = 4 << 20;
const TRIM_INTERVAL: Duration = Duration::from_secs(1);

/// Starts the cluster in the background and returns its verdict. An interrupt before that stops the cluster.
pub(super) async fn launch(args: &DevArgs, context: &Context<'_>) -> CommandResult {
    let mut interrupted = signal(SignalKind::interrupt()).map_err(failed)?;
    let mut terminated = signal(SignalKind::terminate()).map_err(failed)?;
    let (mut child, mut socket) = spawn(context).map_err(failed)?;

    let verdict = async {
        if args.jobs.iter().any(|path| path == "-") {
            let mut input = context.ui.stream_input();
            while let Some(piece) = input.recv().await {
                socket.write_all(&piece).await?;
            }
        }
        socket.shutdown().await?;
        socket.read_u8().await
    };
    tokio::select! {
        verdict = verdict => if let Ok(code) = verdict {
            return Ok(Exit(code.into()));
        },
        _ = interrupted.recv() => terminate(child.id())?,
        _ = terminated.recv() => terminate(child.id())?,
    }

    match child.wait().map_err(failed)?.code() {
        // It has printed the reason.
        Some(code @ 1..) => Ok(Exit(code)),
        _ => Err(CommandError::because("the cluster was stopped before its jobs had started")),
    }
}

fn spawn(context: &Context<'_>) -> io::Result<(Child, tokio::net::UnixStream)> {
    let (ours, theirs) = UnixStream::pair()?;
    ours.set_nonblocking(true)?;
    let ours = tokio::net::UnixStream::from_std(ours)?;

    let mut command = Command::new(std::fs::canonicalize(os::process::own_program())?);
    command.args(["dev", "-background"]).args(context.args.iter().skip(1)).stdin(OwnedFd::from(theirs));
    Ok((command.spawn()?, ours))
}

/// Takes this process out of the caller's session, so that it outlives the terminal.
pub(super) fn leave_session() -> Result<(), CommandError> {
    rustix::process::setsid().map(drop).map_err(failed)
}

/// Creates the file that takes the output later.
pub(super) fn create_log(path: &Path) -> Result<File, CommandError> {
    File::options().read(true).append(true).create(true).open(path).map_err(failed)
}

/// Lets go of the caller's streams, and has the waiting process exit.
pub(super) fn release_caller(log: &File, exit: Exit) -> Result<(), CommandError> {
    rustix::stdio::dup2_stdout(log).and_then(|()| rustix::stdio::dup2_stderr(log)).map_err(failed)?;
    // The cluster runs on even if nobody waits any more.
    let _ = rustix::io::write(io::stdin(), &[u8::try_from(exit.0).unwrap_or(1)]);
    Ok(())
}

/// Keeps the log within its limit.
pub(super) async fn limit_log(log: &File) -> ! {
    loop {
        tokio::time::sleep(TRIM_INTERVAL).await;
        // The only place to report a failure would be the log itself.
        let _ = trim(log);
    }
}

fn trim(mut log: &File) -> io::Result<()> {
    let length = log.metadata()?.len();
    if length <= MAX_LOG_BYTES {
        return Ok(());
    }

    let mut tail = vec![0; KEPT_LOG_BYTES];
    log.read_exact_at(&mut tail, length - KEPT_LOG_BYTES as u64)?;
    let first_line = tail.iter().position(|byte| *byte == b'\n').map_or(0, |end| end + 1);
    log.set_len(0)?;
    log.write_all(&tail[first_line..])
}

fn failed(error: impl std::error::Error) -> CommandError {
    CommandError::io(format!("Error moving to the background: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_log_keeps_its_last_whole_lines() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut log = create_log(file.path()).unwrap();
        log.set_len(MAX_LOG_BYTES).unwrap();
        log.write_all(b"cut\nkept\n").unwrap();

        trim(&log).unwrap();
        log.write_all(b"new\n").unwrap();
        assert_eq!(std::fs::read_to_string(file.path()).unwrap(), "kept\nnew\n");
    }
}
