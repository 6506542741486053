//! `service delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Delete one registration of a service
///
/// Use this to remove a registration that a client left behind. A client that still runs the allocation registers the
/// service again with its next report.
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Name of a service
    #[arg(value_name = "service")]
    name: String,

    /// Full ID of the registration, as shown by 'service info -verbose'
    #[arg(value_name = "registration id")]
    id: String,
}

impl DeleteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.services().delete(&self.name, &self.id).await;
        asked.map_err(|error| CommandError::request("deleting service registration", &error))?;

        let result = json!({ "ServiceName": self.name, "ID": self.id, "Deleted": true });
        context.ui.report("Successfully deleted service registration", &result);
        Ok(Exit::OK)
    }
}
