//! `job scaling-events`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};

use super::find::{find_job, in_namespace};
use crate::show;

/// List the scaling events of a job
#[derive(clap::Args, Debug)]
pub(crate) struct ScalingEventsArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Also show messages, errors and evaluations
    #[arg(long)]
    verbose: bool,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: String,
}

impl ScalingEventsArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let job = find_job(&client, context, &self.job).await?;
        let response = in_namespace(&client, &job).jobs().scale_status(&job.id).await;
        let found = response.map_err(|error| CommandError::request("listing scaling events", &error))?;
        context.ui.report(&show::scaling_events(&found.value, context.clock, self.verbose), &found.raw);
        Ok(Exit::OK)
    }
}
