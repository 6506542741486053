//! `deployment promote`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::follow_and_report;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::find_deployment;

/// Promote the canaries of a deployment
///
/// The remaining allocations are then updated to the new version.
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

    /// Deployment ID or ID prefix
    #[arg(value_name = "deployment id")]
    id: String,
}

impl PromoteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let length = Length::verbose(self.verbose);
        let id = find_deployment(&client, &self.id, length).await?.id;
        let asked = client.deployments().promote(&id, &self.groups).await;
        let changed = asked.map_err(|error| CommandError::request("promoting deployment", &error))?.value;

        let result = json!({ "DeploymentID": id, "EvalID": changed.eval_id });
        if self.detach {
            context.ui.report(&format!("Evaluation ID: {}", changed.eval_id), &result);
            return Ok(Exit::OK);
        }
        follow_and_report(&client, context, length, &changed.eval_id, result).await
    }
}
