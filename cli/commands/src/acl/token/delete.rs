//! `acl token delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Delete an ACL token and end the requests that use it
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Accessor ID of a token
    #[arg(value_name = "accessor")]
    id: String,
}

impl DeleteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.acl().delete_token(&self.id).await;
        asked.map_err(|error| CommandError::request("deleting token", &error))?;

        let result = json!({ "AccessorID": self.id, "Deleted": true });
        context.ui.report(&format!("Token {} successfully deleted", self.id), &result);
        Ok(Exit::OK)
    }
}
