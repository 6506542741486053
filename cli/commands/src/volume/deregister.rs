//! `volume deregister`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::find_csi;

/// Deregister a CSI volume and keep its data
///
/// The volume itself stays; `volume delete` deletes it.
#[derive(clap::Args, Debug)]
pub(crate) struct DeregisterArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Deregister the volume even if it cannot be detached from its last nodes
    #[arg(long)]
    force: bool,

    /// Volume ID or ID prefix
    #[arg(value_name = "volume")]
    id: String,
}

impl DeregisterArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let id = find_csi(&client, &self.id).await?;
        let question = format!("Are you sure you want to deregister the volume {id:?}?");
        if id != self.id && !context.ui.confirm(&question) {
            context.ui.report("Cancelling volume deregister", &json!({ "Canceled": true }));
            return Ok(Exit::OK);
        }
        let asked = client.csi().deregister(&id, self.force).await;
        asked.map_err(|error| CommandError::request("deregistering volume", &error))?;

        let result = json!({ "ID": id, "Deregistered": true });
        context.ui.report(&format!("Successfully deregistered volume {id:?}!"), &result);
        Ok(Exit::OK)
    }
}
