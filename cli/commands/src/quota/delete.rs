//! `quota delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Delete a quota
///
/// The quota must not be attached to any namespace.
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Name of a quota
    #[arg(value_name = "quota")]
    name: String,
}

impl DeleteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.quotas().delete(&self.name).await;
        asked.map_err(|error| CommandError::request("deleting quota", &error))?;

        let result = json!({ "Name": self.name, "Deleted": true });
        context.ui.report(&format!("Successfully deleted quota {:?}!", self.name), &result);
        Ok(Exit::OK)
    }
}
