//! `var purge`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandResult, Exit};
use serde_json::json;

use super::conflict;

/// Delete a variable
#[derive(clap::Args, Debug)]
pub(crate) struct PurgeArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Delete the variable only if it has this modify index
    #[arg(long, value_name = "index")]
    check_index: Option<u64>,

    /// Path of the variable
    #[arg(value_name = "path")]
    path: String,
}

impl PurgeArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let index = self.check_index.unwrap_or(0);
        let asked = client.variables().delete(&self.path, self.check_index).await;
        asked.map_err(|error| conflict::failure(&error, "purging variable", index, context.clock))?;

        let result = json!({ "Path": self.path, "Deleted": true });
        context.ui.report(&format!("Successfully purged variable {:?}!", self.path), &result);
        Ok(Exit::OK)
    }
}
