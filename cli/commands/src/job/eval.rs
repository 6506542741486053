//! `job eval`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::follow_and_report;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::{find_job, in_namespace};

/// Force an evaluation of a job
#[derive(clap::Args, Debug)]
pub(crate) struct EvalArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Reschedule failed allocations, regardless of their reschedule block
    #[arg(long)]
    force_reschedule: bool,

    /// Return as soon as the evaluation is created
    #[arg(long)]
    detach: bool,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: String,
}

impl EvalArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let length = Length::verbose(self.verbose);
        let job = find_job(&client, context, &self.job).await?;
        let client = in_namespace(&client, &job);
        let asked = client.jobs().evaluate(&job.id, self.force_reschedule).await;
        let eval_id = asked.map_err(|error| CommandError::request("evaluating job", &error))?.value.eval_id;

        let result = json!({ "JobID": job.id, "Namespace": job.namespace, "EvalID": eval_id });
        if self.detach {
            // The space at the end is what scripts have always seen.
            context.ui.report(&format!("Created eval ID: {:?} ", length.id(&eval_id)), &result);
            return Ok(Exit::OK);
        }
        follow_and_report(&client, context, length, &eval_id, result).await
    }
}
