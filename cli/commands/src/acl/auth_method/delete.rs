//! `acl auth-method delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Delete an auth method and its binding rules
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Name of an auth method
    #[arg(value_name = "method")]
    id: String,
}

impl DeleteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.acl().delete_auth_method(&self.id).await;
        asked.map_err(|error| CommandError::request("deleting ACL auth method", &error))?;

        let result = json!({ "Name": self.id, "Deleted": true });
        context.ui.report(&format!("ACL auth method {} successfully deleted", self.id), &result);
        Ok(Exit::OK)
    }
}
