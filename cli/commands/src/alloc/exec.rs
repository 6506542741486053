//! `alloc exec`.

use api::ExecRequest;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::session::{SessionArgs, run_session};
use frontend::{CommandError, CommandResult};

use super::find::{alloc_with_task, pick_task};

/// Run a command in a running task
///
/// The exit code is that of the command, or 1 if it could not be run.
#[derive(clap::Args, Debug)]
#[group(id = frontend::WITHOUT_JSON)]
pub(crate) struct ExecArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    session: SessionArgs,

    /// Task to run the command in; required if the allocation has several
    #[arg(long, value_name = "task")]
    task: Option<String>,

    /// Treat the argument as a job ID and use the job's newest running allocation that has the task
    #[arg(long)]
    job: bool,

    /// Choose an allocation of this task group
    #[arg(long, value_name = "group")]
    group: Option<String>,

    /// Allocation ID or ID prefix; with -job, a job ID or ID prefix
    #[arg(value_name = "allocation")]
    id: String,

    /// Program and its arguments
    #[arg(value_name = "command", required = true, trailing_var_arg = true)]
    command: Vec<String>,
}

impl ExecArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let terminal = self.session.terminal(context.ui)?;
        let client = context.client(&self.global)?;
        let alloc = alloc_with_task(
            &client,
            context,
            &self.id,
            self.job,
            self.group.as_deref(),
            self.task.as_deref(),
        )
        .await?;
        let task = pick_task(&alloc, self.task.as_deref()).map_err(CommandError::failed)?;
        let request = ExecRequest { task, command: self.command.clone(), terminal };
        let session = client.client().exec(&alloc.id, &request).await;
        let session =
            session.map_err(|error| CommandError::failed(format!("failed to exec into task: {error}")))?;
        run_session(session, &self.session, terminal, context).await
    }
}
