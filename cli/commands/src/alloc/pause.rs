//! `alloc pause`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::{alloc_or_job, choose_task};

/// Override the schedule of a task
///
/// The task must have a schedule block.
#[derive(clap::Args, Debug)]
pub(crate) struct PauseArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// New state of the task: pause, run, or scheduled to follow its schedule again
    #[arg(long, value_name = "state", value_parser = ["pause", "run", "scheduled"], default_value = "pause")]
    state: String,

    /// Show the state instead of changing it
    #[arg(long)]
    status: bool,

    /// Task to pause
    #[arg(long = "task", value_name = "task")]
    task_flag: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Allocation ID or ID prefix
    #[arg(value_name = "allocation")]
    id: String,

    /// Task to pause
    #[arg(value_name = "task")]
    task: Option<String>,
}

impl PauseArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let alloc = alloc_or_job(&client, context, &self.id, false, None).await?;
        let task = choose_task(&alloc, self.task_flag.as_deref().or(self.task.as_deref()))?;
        if self.status {
            let asked = client.client().pause_state(&alloc.id, &task).await;
            let state = asked.map_err(|error| CommandError::request("getting pause state", &error))?.value;
            let state = state.get("State").and_then(serde_json::Value::as_str).unwrap_or_default();

            let result = json!({ "AllocID": alloc.id, "Task": task, "State": state });
            context.ui.report(&format!("Pause state: {state:?}"), &result);
            return Ok(Exit::OK);
        }
        let asked = client.client().pause(&alloc.id, &task, &self.state).await;
        asked.map_err(|error| CommandError::request("pausing task", &error))?;
        context.ui.document(&json!({ "AllocID": alloc.id, "Task": task, "State": self.state }));
        Ok(Exit::OK)
    }
}
