//! `acl policy delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Delete an ACL policy
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Name of a policy
    #[arg(value_name = "policy")]
    id: String,
}

impl DeleteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.acl().delete_policy(&self.id).await;
        asked.map_err(|error| CommandError::request("deleting ACL policy", &error))?;

        let result = json!({ "Name": self.id, "Deleted": true });
        context.ui.report(&format!("Successfully deleted {} policy!", self.id), &result);
        Ok(Exit::OK)
    }
}
