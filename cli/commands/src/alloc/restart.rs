//! `alloc restart`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::{alloc_or_job, choose_task};

/// Restart the tasks of an allocation in place
///
/// Without a task name, all running tasks are restarted.
#[derive(clap::Args, Debug)]
pub(crate) struct RestartArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Also restart tasks that have finished
    #[arg(long)]
    all_tasks: bool,

    /// Task to restart
    #[arg(long = "task", value_name = "task")]
    task_flag: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Allocation ID or ID prefix
    #[arg(value_name = "allocation")]
    id: String,

    /// Task to restart
    #[arg(value_name = "task")]
    task: Option<String>,
}

impl RestartArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let named = self.task_flag.as_deref().or(self.task.as_deref());
        if named.is_some() && self.all_tasks {
            return Err(CommandError::usage(
                "The -all-tasks option is not allowed when restarting a specific task.",
            ));
        }
        let client = context.client(&self.global)?;
        let alloc = alloc_or_job(&client, context, &self.id, false, None).await?;
        let task = named.map(|name| choose_task(&alloc, Some(name))).transpose()?;
        let response = client.client().restart(&alloc.id, task.as_deref(), self.all_tasks).await;
        response.map_err(|error| {
            CommandError::from_api(format!("Failed to restart allocation:\n\n{error}"), &error)
        })?;
        context.ui.document(&json!({ "AllocID": alloc.id, "Task": task, "AllTasks": self.all_tasks }));
        Ok(Exit::OK)
    }
}
