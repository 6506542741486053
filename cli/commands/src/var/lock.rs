//! `var lock`.
//!
//! ```text
//!  held by another ── freed ──▶ acquired ──▶ the program runs, the lock is renewed ──▶ released
//!                                                  └── renewal refused or too late ──▶ the program is ended
//! ```

use std::io;
use std::path::Path;
use std::time::Duration;

use api::view::VariableView;
use api::{Client, LockAction, Query};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs, span};
use futures::StreamExt as _;
use os::supervisor::Supervisor;
use os::{FatalSignal, Outcome};
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::lease::Lease;

/// Time between two tries while nobody holds the lock but it is not given out yet.
const PAUSE: Duration = Duration::from_secs(1);
/// Longest time between two tries with -backoff.
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// Run a program while holding the lock of a variable
///
/// Waits until the lock is free. The variable is created if it does not exist; an existing one keeps its items. If the
/// lock is lost or this command is terminated, so are the program and all processes that it started. Those that it leaves
/// behind when it exits are terminated too. The lock is released once they are gone.
#[derive(clap::Args, Debug)]
#[group(id = frontend::WITHOUT_JSON)]
pub(crate) struct LockArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Time after which the lock expires unless it is renewed: 10s to 24h
    #[arg(long, value_name = "duration", default_value = "15s")]
    ttl: String,

    /// Time during which nobody can acquire the lock after it has expired
    #[arg(long, value_name = "duration", default_value = "15s")]
    delay: String,

    /// Maximum number of retries of a failed request; -1 means no limit
    #[arg(long, value_name = "count", default_value = "5", allow_negative_numbers = true)]
    max_retry: i64,

    /// Double the wait after each failed request, starting at this duration or at 1s. Default: always wait 1s
    #[arg(long, value_name = "duration", num_args = 0..=1, default_missing_value = "")]
    backoff: Option<String>,

    /// Fail at once when somebody else holds the lock
    #[arg(long)]
    early_return: bool,

    /// Run the program through a shell
    #[arg(long, default_value = "true", value_name = "bool", action = clap::ArgAction::Set)]
    shell: bool,

    /// Print messages about the state of the lock
    #[arg(long)]
    verbose: bool,

    /// Path of the variable
    #[arg(value_name = "path")]
    path: String,

    /// The program with its arguments
    #[arg(value_name = "program", required = true, trailing_var_arg = true, allow_hyphen_values = true)]
    program: Vec<String>,
}

impl LockArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let duration = |name: &str, text: &str| {
            span(text).ok_or_else(|| {
                CommandError::failed(format!("Invalid value {text:?} for -{name}: write it as 15s"))
            })
        };
        let (ttl, delay) = (duration("ttl", &self.ttl)?, duration("delay", &self.delay)?);
        let pause = match self.backoff.as_deref() {
            None | Some("") => PAUSE,
            Some(text) => duration("backoff", text)?.min(LONGEST_PAUSE),
        };
        let path = self.path.as_str();
        let client = context.client_without_signals(&self.global)?;
        let (held, confirmed) = self.acquire(context, &client, path, pause).await?;
        let id = held.lock.map(|lock| lock.id).unwrap_or_default();
        self.say(context, &format!("Lock of variable {path:?} acquired"));
        let mut lease = Lease { client: &client, path, id, ttl, delay, confirmed };

        let (outcome, result) = self.guard(context, &mut lease).await.unwrap_or_else(|error| {
            let message = format!("Error starting {:?}: {error}", self.program[0]);
            (Outcome::Failed, Err(CommandError::failed(message)))
        });
        if outcome == Outcome::Survivors {
            return Err(CommandError::failed(
                "Processes of the program may still be running: the lock is left to expire",
            ));
        }

        if let Err(error) = lease.release().await {
            self.say(context, &format!("The lock could not be released: {error}"));
        }
        result
    }

    fn say(&self, context: &Context<'_>, text: &str) {
        if self.verbose {
            context.ui.warn(text);
        }
    }

    /// Waits for the lock and takes it. Also returns when the successful request was sent.
    async fn acquire(
        &self,
        context: &Context<'_>,
        client: &Client,
        path: &str,
        mut pause: Duration,
    ) -> Result<(VariableView, Instant), CommandError> {
        let body = json!({ "Path": path, "Lock": { "TTL": self.ttl, "LockDelay": self.delay } });
        let mut failures = 0;
        loop {
            let sent = Instant::now();
            match client.variables().lock(path, LockAction::Acquire, body.clone()).await {
                Ok(reply) => return Ok((reply.value, sent)),
                Err(error) if error.status() == Some(409) && self.early_return => {
                    return Err(CommandError::failed(format!(
                        "Somebody else holds the lock of variable {path:?}"
                    )));
                }
                Err(error) if error.status() == Some(409) => {
                    self.say(context, "Somebody else holds the lock: waiting");
                    wait_until_free(client, path).await;
                }
                Err(error) => {
                    failures += 1;
                    let final_answer = error.status().is_some_and(|status| (400..500).contains(&status));
                    if final_answer || (self.max_retry >= 0 && failures > self.max_retry) {
                        return Err(CommandError::request("acquiring the lock", &error));
                    }
                    sleep(pause).await;
                    if self.backoff.is_some() {
                        pause = (2 * pause).min(LONGEST_PAUSE);
                    }
                }
            }
        }
    }

    fn spawn(&self, context: &Context<'_>) -> io::Result<Supervisor> {
        if !self.shell {
            return Supervisor::spawn(&self.program);
        }
        // cmd has no `-c`.
        let is_cmd =
            |shell: &&str| Path::new(shell).file_stem().is_some_and(|name| name.eq_ignore_ascii_case("cmd"));
        match context.env.get("SHELL").filter(|shell| !is_cmd(shell)) {
            Some(shell) => Supervisor::spawn(&[shell.to_owned(), "-c".to_owned(), self.program.join(" ")]),
            None => Supervisor::spawn_in_shell(self.program.join(" ")),
        }
    }

    /// Runs the program and renews the lock until all its processes are gone. Fails only if nothing was started.
    async fn guard(
        &self,
        context: &Context<'_>,
        lease: &mut Lease<'_>,
    ) -> io::Result<(Outcome, CommandResult)> {
        if !lease.is_valid() {
            return Err(io::Error::new(io::ErrorKind::TimedOut, "acquiring the lock took most of its TTL"));
        }
        let mut signals = os::signals::catch_fatal()?;
        let mut supervisor = self.spawn(context)?;
        let mut lost = Box::pin(lease.keep_alive());
        let mut signal_exit = None;

        loop {
            tokio::select! {
                outcome = supervisor.wait() => {
                    let exit = if outcome == Outcome::Succeeded { Exit::OK } else { Exit::FAILED };
                    return Ok((outcome, Ok(signal_exit.unwrap_or(exit))));
                }
                Some(signal) = signals.next() => {
                    // The terminal sends Ctrl-C to the program as well, which decides what it means.
                    if signal != FatalSignal::Interrupt {
                        signal_exit = Some(Exit(signal.exit_code()));
                        supervisor.terminate();
                    }
                }
                deadline = &mut lost => {
                    let outcome = supervisor.stop_by(deadline).await;
                    return Ok((outcome, Err(CommandError::failed("Lock lost: the program was ended"))));
                }
            }
        }
    }
}

/// Waits until the variable has no lock, and a moment in case of its delay.
async fn wait_until_free(client: &Client, path: &str) {
    let Ok(known) = client.variables().get(path, Query::default()).await else { return sleep(PAUSE).await };
    if known.value.lock.is_some() {
        let query = Query::blocking(known.value.modify_index, Duration::from_secs(30));
        // Whatever comes back, the lock is asked for again.
        let _ = client.variables().get(path, query).await;
    } else {
        sleep(PAUSE).await;
    }
}
