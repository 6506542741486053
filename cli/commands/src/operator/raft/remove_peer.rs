//! `operator raft remove-peer`.

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::json;

/// Remove a server from the Raft peers
///
/// Use this for a server that has failed and will not come back. A server that is still running stays removed until it
/// is restarted.
#[derive(clap::Args, Debug)]
pub(crate) struct RemovePeerArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// ID of the server, as list-peers shows it
    #[arg(long, value_name = "id")]
    peer_id: Option<String>,
}

impl RemovePeerArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let Some(id) = self.peer_id.as_deref().filter(|id| !id.is_empty()) else {
            return Err(CommandError::usage("Missing peer id required"));
        };
        let client = context.client(&self.global)?;
        let asked = client.operator().remove_peer(id).await;
        asked.map_err(|error| CommandError::request("removing peer", &error))?;
        context.ui.report(&format!("Removed peer with id {id:?}"), &json!({ "ID": id, "Deleted": true }));
        Ok(Exit::OK)
    }
}
