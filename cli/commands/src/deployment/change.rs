//! Shared code of the commands that change a deployment and follow its evaluation.

use api::view::DeploymentChange;
use api::{ApiError, Client, Reply};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::follow_and_report;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::find_deployment;

/// Arguments of the commands that change a deployment.
#[derive(clap::Args, Debug)]
pub(crate) struct ChangeArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Return without following the evaluation
    #[arg(long)]
    detach: bool,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Deployment ID or ID prefix
    #[arg(value_name = "deployment id")]
    id: String,
}

impl ChangeArgs {
    /// Changes the deployment, says what it is now, and follows the evaluation.
    pub(super) async fn run(
        &self,
        context: &Context<'_>,
        (doing, done): (&str, &str),
        change: impl AsyncFnOnce(&Client, &str) -> Result<Reply<DeploymentChange>, ApiError>,
    ) -> CommandResult {
        let client = context.client(&self.global)?;
        let length = Length::verbose(self.verbose);
        let id = find_deployment(&client, &self.id, length).await?.id;
        let changed = change(&client, &id).await;
        let changed = changed.map_err(|error| CommandError::request(doing, &error))?.value;
        let reverted = changed.reverted_job_version;
        let reverted = reverted.map(|version| format!("\nAuto-reverted to job version {version}."));
        context.ui.print(&format!("Deployment {id:?} {done}{}", reverted.unwrap_or_default()));

        let result = json!({
            "DeploymentID": id, "EvalID": changed.eval_id, "RevertedJobVersion": changed.reverted_job_version,
        });
        if self.detach || changed.eval_id.is_empty() {
            context.ui.document(&result);
            return Ok(Exit::OK);
        }
        context.ui.print("");
        follow_and_report(&client, context, length, &changed.eval_id, result).await
    }
}
