//! `var lock`.
//!
//! ```text
//!  held by another ── freed ──▶ acquired ──▶ the program runs, the lock is renewed ──▶ released
//!                                                  └── renewal refused or too late ──▶ the program is ended
//! ```

use std::process::ExitStatus;
use std::time::Duration;

use api::view::VariableView;
use api::{Client, LockAction, Query};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs, span};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tokio::process::{Child, Command};
use tokio::time::{Instant, sleep};

/// Time between two tries while nobody holds the lock but it is not given out yet.
const PAUSE: Duration = Duration::from_secs(1);
/// Longest time between two tries with -backoff.
const LONGEST_PAUSE: Duration = Duration::from_secs(60);
/// The time a program has to exit after its lock was lost.
const GRACE: Duration = Duration::from_secs(10);

/// Run a program while holding the lock of a variable
///
/// Waits until the lock is free. The variable is created if it does not exist; an existing one keeps its items. If the
/// lock is lost, the program is terminated.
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
        let (ttl, _) = (duration("ttl", &self.ttl)?, duration("delay", &self.delay)?);
        let pause = match self.backoff.as_deref() {
            None | Some("") => PAUSE,
            Some(text) => duration("backoff", text)?.min(LONGEST_PAUSE),
        };
        let (path, program) = (self.path.as_str(), self.program.as_slice());
        let client = context.client_without_signals(&self.global)?;
        let held = self.acquire(context, &client, path, pause).await?;
        let id = held.lock.map(|lock| lock.id).unwrap_or_default();
        self.say(context, &format!("Lock of variable {path:?} acquired"));
        let lock =
            AcquiredLock { client: &client, path, body: json!({ "Path": path, "Lock": { "ID": id } }) };
        let status = match self.command(context, program).spawn() {
            Ok(child) => self.guard(context, &lock, child, ttl).await,
            Err(error) => Err(CommandError::failed(format!("Error starting {:?}: {error}", program[0]))),
        };
        let released = lock.tell(LockAction::Release).await;
        if let Err(error) = &released {
            self.say(context, &format!("The lock could not be released: {error}"));
        }
        if status?.success() { Ok(Exit::OK) } else { Ok(Exit::FAILED) }
    }

    fn say(&self, context: &Context<'_>, text: &str) {
        if self.verbose {
            context.ui.warn(text);
        }
    }

    /// Waits for the lock and takes it.
    async fn acquire(
        &self,
        context: &Context<'_>,
        client: &Client,
        path: &str,
        mut pause: Duration,
    ) -> Result<VariableView, CommandError> {
        let body = json!({ "Path": path, "Lock": { "TTL": self.ttl, "LockDelay": self.delay } });
        let mut failures = 0;
        loop {
            match client.variables().lock(path, LockAction::Acquire, body.clone()).await {
                Ok(reply) => return Ok(reply.value),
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

    fn command(&self, context: &Context<'_>, program: &[String]) -> Command {
        if !self.shell {
            let mut command = Command::new(&program[0]);
            command.args(&program[1..]);
            return command;
        }
        let mut command = Command::new(context.env.get("SHELL").unwrap_or("/bin/sh"));
        command.arg("-c").arg(program.join(" "));
        command
    }

    /// Renews the lock until the program has ended; ends the program when the lock is lost.
    async fn guard(
        &self,
        context: &Context<'_>,
        lock: &AcquiredLock<'_>,
        mut child: Child,
        ttl: Duration,
    ) -> Result<ExitStatus, CommandError> {
        let failed =
            |error: std::io::Error| CommandError::failed(format!("Error waiting for the program: {error}"));
        let mut safe_until = Instant::now() + ttl;
        loop {
            tokio::select! {
                status = child.wait() => return status.map_err(failed),
                // The program gets the signal as well; what it makes of it decides.
                _ = tokio::signal::ctrl_c() => continue,
                () = sleep(ttl / 3) => {}
            }
            let asked = Instant::now();
            let lost = match lock.tell(LockAction::Renew).await {
                Ok(_) => {
                    safe_until = asked + ttl;
                    false
                }
                Err(error) => error.status() == Some(409) || Instant::now() + ttl / 3 >= safe_until,
            };
            if lost {
                self.say(context, "The lock is lost: the program is ended");
                end(&mut child).await;
                return Err(CommandError::failed("Lock lost: the program was ended"));
            }
        }
    }
}

/// A lock that this process holds.
struct AcquiredLock<'a> {
    client: &'a Client,
    path: &'a str,
    body: Value,
}

impl AcquiredLock<'_> {
    async fn tell(&self, action: LockAction) -> Result<VariableView, api::ApiError> {
        Ok(self.client.variables().lock(self.path, action, self.body.clone()).await?.value)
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

/// Asks a program to end, and ends it when it does not.
async fn end(child: &mut Child) {
    let pid = child.id().and_then(|pid| i32::try_from(pid).ok()).and_then(Pid::from_raw);
    if let Some(pid) = pid {
        // It may have ended by itself meanwhile.
        let _ = kill_process(pid, Signal::TERM);
    }
    if tokio::time::timeout(GRACE, child.wait()).await.is_err() {
        let _ = child.kill().await;
    }
}
