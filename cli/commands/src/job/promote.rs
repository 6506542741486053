//! `job promote`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::follow_and_report;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::{find_job, in_namespace};

/// Promote the canaries of a job
///
/// The remaining allocations of the latest deployment are then updated to the new version.
#[derive(clap::Args, Debug)]
pub(crate) struct PromoteArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Return without following the evaluation
    #[arg(long)]
    detach: bool,

    /// Promote only the canaries of this group. May be repeated
    #[arg(long = "group", value_name = "group", action = clap::ArgAction::Append)]
    groups: Vec<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: String,
}

impl PromoteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let job = find_job(&client, context, &self.job).await?;
        let client = in_namespace(&client, &job);
        let latest = client.jobs().latest_deployment(&job.id).await;
        let latest = latest.map_err(|error| CommandError::request("retrieving deployments", &error))?.value;
        let Some(deployment) = latest else {
            return Err(CommandError::not_found(format!("Job {:?} has no deployment to promote", job.id)));
        };
        let asked = client.deployments().promote(&deployment.id, &self.groups).await;
        let doing = format!("promoting deployment {:?} for job {:?}", deployment.id, job.id);
        let eval_id = asked.map_err(|error| CommandError::request(&doing, &error))?.value.eval_id;

        let result = json!({
            "JobID": job.id, "Namespace": job.namespace, "DeploymentID": deployment.id, "EvalID": eval_id,
        });
        if self.detach || eval_id.is_empty() {
            context.ui.report(&format!("Evaluation ID: {eval_id}"), &result);
            return Ok(Exit::OK);
        }
        follow_and_report(&client, context, Length::verbose(self.verbose), &eval_id, result).await
    }
}
