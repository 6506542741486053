//! `acl role delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Delete an ACL role
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// ID of a role
    #[arg(value_name = "role")]
    id: String,
}

impl DeleteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.acl().delete_role(&self.id).await;
        asked.map_err(|error| CommandError::request("deleting ACL role", &error))?;

        let result = json!({ "ID": self.id, "Deleted": true });
        context.ui.report(&format!("ACL role {} successfully deleted", self.id), &result);
        Ok(Exit::OK)
    }
}
