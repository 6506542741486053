//! `namespace delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Delete a namespace
///
/// All jobs in the namespace must have finished or been stopped.
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Name of a namespace
    #[arg(value_name = "namespace")]
    name: String,
}

impl DeleteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.namespaces().delete(&self.name).await;
        asked.map_err(|error| CommandError::request("deleting namespace", &error))?;

        let result = json!({ "Name": self.name, "Deleted": true });
        context.ui.report(&format!("Successfully deleted namespace {:?}!", self.name), &result);
        Ok(Exit::OK)
    }
}
