//! `alloc signal`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;
use text::nearest_name;

use super::find::{alloc_or_job, choose_task};

/// Send a signal to the tasks of an allocation
///
/// Without a task name, all running tasks get the signal.
#[derive(clap::Args, Debug)]
pub(crate) struct SignalArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Signal, such as SIGHUP
    #[arg(long = "s", value_name = "signal", default_value = "SIGKILL")]
    signal: String,

    /// Task to signal
    #[arg(long = "task", value_name = "task")]
    task_flag: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Allocation ID or ID prefix
    #[arg(value_name = "allocation")]
    id: String,

    /// Task to signal
    #[arg(value_name = "task")]
    task: Option<String>,
}

/// The signals of Linux. Process drivers take any other word for SIGINT, which ends most tasks.
const SIGNALS: [&str; 31] = [
    "SIGHUP",
    "SIGINT",
    "SIGQUIT",
    "SIGILL",
    "SIGTRAP",
    "SIGABRT",
    "SIGBUS",
    "SIGFPE",
    "SIGKILL",
    "SIGUSR1",
    "SIGSEGV",
    "SIGUSR2",
    "SIGPIPE",
    "SIGALRM",
    "SIGTERM",
    "SIGSTKFLT",
    "SIGCHLD",
    "SIGCONT",
    "SIGSTOP",
    "SIGTSTP",
    "SIGTTIN",
    "SIGTTOU",
    "SIGURG",
    "SIGXCPU",
    "SIGXFSZ",
    "SIGVTALRM",
    "SIGPROF",
    "SIGWINCH",
    "SIGIO",
    "SIGPWR",
    "SIGSYS",
];

impl SignalArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        // The task's driver checks real-time signals.
        if !SIGNALS.contains(&self.signal.as_str()) && !self.signal.starts_with("SIGRTM") {
            let upper = self.signal.to_uppercase();
            let meant =
                SIGNALS.into_iter().find(|name| *name == upper || name.strip_prefix("SIG") == Some(&upper));
            let near = meant.or_else(|| nearest_name(&self.signal, SIGNALS));
            let near = near.map(|near| format!(" Did you mean {near:?}?")).unwrap_or_default();
            return Err(CommandError::usage(format!("There is no signal {:?}.{near}", self.signal)));
        }
        let client = context.client(&self.global)?;
        let alloc = alloc_or_job(&client, context, &self.id, false, None).await?;
        let named = self.task_flag.as_deref().or(self.task.as_deref());
        let task = named.map(|name| choose_task(&alloc, Some(name))).transpose()?;
        let response = client.client().signal(&alloc.id, task.as_deref(), &self.signal).await;
        response.map_err(|error| {
            CommandError::from_api(format!("Failed to signal allocation:\n\n{error}"), &error)
        })?;
        context.ui.document(&json!({ "AllocID": alloc.id, "Task": task, "Signal": self.signal }));
        Ok(Exit::OK)
    }
}
