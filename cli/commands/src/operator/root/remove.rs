//! `operator root keyring remove`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Remove a root key
///
/// You cannot remove the active key, or a key that encrypts a variable or signs the identities of running allocations.
#[derive(clap::Args, Debug)]
pub(crate) struct RemoveArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Remove the key even if it is in use; the data that it encrypts is lost
    #[arg(long)]
    force: bool,

    /// Full ID of the key, as shown by 'list -verbose'
    #[arg(value_name = "key")]
    id: String,
}

impl RemoveArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.operator().remove_root_key(&self.id, self.force).await;
        asked.map_err(|error| CommandError::request("removing root key", &error))?;

        let result = json!({ "KeyID": self.id, "Deleted": true });
        context.ui.report(&format!("Removed encryption key {}", self.id), &result);
        Ok(Exit::OK)
    }
}
