//! `deployment pause`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::find_deployment;

/// Pause a deployment
#[derive(clap::Args, Debug)]
pub(crate) struct PauseArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Deployment ID or ID prefix
    #[arg(value_name = "deployment id")]
    id: String,
}

impl PauseArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let length = Length::verbose(self.verbose);
        let id = find_deployment(&client, &self.id, length).await?.id;
        let asked = client.deployments().pause(&id).await;
        asked.map_err(|error| CommandError::request("pausing deployment", &error))?;

        let result = json!({ "DeploymentID": id, "Status": "paused" });
        context.ui.report(&format!("Deployment {id:?} paused"), &result);
        Ok(Exit::OK)
    }
}
