//! `acl token delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};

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
        context.ui.print(&format!("Token {} successfully deleted", self.id));
        Ok(Exit::OK)
    }
}
