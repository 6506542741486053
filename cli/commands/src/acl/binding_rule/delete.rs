//! `acl binding-rule delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Delete a binding rule
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// ID of a binding rule
    #[arg(value_name = "rule")]
    id: String,
}

impl DeleteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.acl().delete_binding_rule(&self.id).await;
        asked.map_err(|error| CommandError::request("deleting ACL binding rule", &error))?;

        let result = json!({ "ID": self.id, "Deleted": true });
        context.ui.report(&format!("ACL binding rule {} successfully deleted", self.id), &result);
        Ok(Exit::OK)
    }
}
