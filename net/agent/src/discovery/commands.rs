//! The `exec=` entries of `retry_join`: commands that print the IP addresses of servers.
//!
//! As in Nomad, a command line is split at white space, without a shell or quoting. Its arguments may be secrets, so only
//! the program is logged. Limits: [`TIMEOUT`], [`MAX_OUTPUT`] and [`MAX_SERVERS`] for each command.

use std::io;
use std::net::SocketAddr;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use agent_config::AgentConfig;
use futures::future::join_all;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::process::{Child, Command};
use tokio::time::Instant;
use wire::with_causes;

use super::MAX_SERVERS;

const TIMEOUT: Duration = Duration::from_secs(30);
/// Bytes of each output stream.
const MAX_OUTPUT: u64 = 1 << 20;
/// The pause after the first run. It doubles up to `retry_interval`.
const FIRST_PAUSE: Duration = Duration::from_secs(1);

/// An agent's commands, with their last result.
pub(crate) struct JoinCommands {
    lines: Vec<String>,
    servers: Vec<String>,
    next_run: Instant,
    pause: Duration,
    max_pause: Duration,
}

impl JoinCommands {
    /// Returns `None` without commands. A client in the same agent as a server needs none of its own.
    pub(crate) fn new(config: &AgentConfig) -> Option<Self> {
        let join = if config.server.enabled { &config.server.join } else { &config.client.join };
        let lines: Vec<String> = join.commands().map(str::to_owned).collect();
        (!lines.is_empty()).then(|| Self {
            lines,
            servers: Vec::new(),
            next_run: Instant::now(),
            pause: FIRST_PAUSE,
            max_pause: join.retry_interval.to_duration(),
        })
    }

    /// Runs the commands if they are due, and returns the latest addresses. Failures are logged.
    pub(crate) async fn servers(&mut self) -> Vec<String> {
        if Instant::now() >= self.next_run {
            let servers = join_all(self.lines.iter().map(|line| run_and_log(line))).await.concat();
            if servers != self.servers {
                tracing::info!(?servers, "looked up servers with the commands of retry_join");
            }

            self.servers = servers;
            self.next_run = Instant::now() + self.pause;
            self.pause = (self.pause * 2).min(self.max_pause);
        }
        self.servers.clone()
    }
}

#[derive(Debug, thiserror::Error)]
enum CommandError {
    #[error("exec= is not followed by a command")]
    Empty,
    #[error("cannot run it")]
    Io(#[from] io::Error),
    #[error("it did not finish within {TIMEOUT:?}")]
    Timeout,
    #[error("it printed more than {MAX_OUTPUT} bytes")]
    TooMuchOutput,
    #[error("it ended with {status}: {stderr:.500}")]
    Failed { status: ExitStatus, stderr: String },
    #[error("it printed no address")]
    NoAddress,
    #[error("it printed \"{0:.60}\", which is not an IP address")]
    InvalidAddress(String),
}

/// Kills a command and its children if it is abandoned.
struct ProcessGroup(Child);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        // A child has an id only until it is reaped, so this one cannot have been reused.
        if let Some(leader) = self.0.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)) {
            let _ = kill_process_group(leader, Signal::KILL);
        }
    }
}

async fn run_and_log(line: &str) -> Vec<String> {
    let outcome = tokio::time::timeout(TIMEOUT, run(line)).await.unwrap_or(Err(CommandError::Timeout));
    outcome.unwrap_or_else(|error| {
        let program = line.split_whitespace().next();
        tracing::warn!(program, error = with_causes(&error), "a command of retry_join failed");
        Vec::new()
    })
}

async fn run(line: &str) -> Result<Vec<String>, CommandError> {
    let mut words = line.split_whitespace();
    let mut command = Command::new(words.next().ok_or(CommandError::Empty)?);
    command.args(words).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).process_group(0);

    let mut group = ProcessGroup(command.spawn()?);
    let (stdout, stderr) = tokio::try_join!(read(group.0.stdout.take()), read(group.0.stderr.take()))?;
    let status = group.0.wait().await?;
    if !status.success() {
        return Err(CommandError::Failed { status, stderr });
    }
    if stdout.is_empty() {
        return Err(CommandError::NoAddress);
    }
    stdout.split_whitespace().take(MAX_SERVERS).map(parse_address).collect()
}

async fn read(pipe: Option<impl AsyncRead + Unpin>) -> Result<String, CommandError> {
    let (mut pipe, mut bytes) = (pipe.expect("the stream is piped").take(MAX_OUTPUT + 1), Vec::new());
    pipe.read_to_end(&mut bytes).await?;
    if pipe.limit() == 0 {
        return Err(CommandError::TooMuchOutput);
    }
    Ok(String::from_utf8_lossy(&bytes).trim().to_owned())
}

/// Parses an IP address with an optional port, also in quotes as `jq` prints it.
fn parse_address(word: &str) -> Result<String, CommandError> {
    let address = wire::with_port(word.trim_matches('"')).parse::<SocketAddr>();
    address.map(|address| address.to_string()).map_err(|_| CommandError::InvalidAddress(word.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_command_prints_addresses_or_fails_with_a_reason() {
        for (line, expected) in [
            (
                " echo 127.0.0.2  \"127.0.0.3\" ::1 127.0.0.4:99",
                "127.0.0.2:4647 127.0.0.3:4647 [::1]:4647 127.0.0.4:99",
            ),
            ("echo 127.0.0.2 $HOME", "it printed \"$HOME\", which is not an IP address"),
            ("echo", "it printed no address"),
            ("false", "it ended with exit status: 1: "),
            ("yes", "it printed more than 1048576 bytes"),
            ("/no/such/program", "cannot run it"),
            ("", "exec= is not followed by a command"),
        ] {
            let outcome = run(line).await.map_or_else(|error| error.to_string(), |servers| servers.join(" "));
            assert_eq!(outcome, expected, "{line}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_command_that_hangs_is_given_up() {
        assert!(run_and_log("sleep infinity").await.is_empty());
    }
}
