//! `volume detach`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::find_csi;
use crate::node::find_node;

/// Detach a CSI volume from a node
#[derive(clap::Args, Debug)]
pub(crate) struct DetachArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Volume ID or ID prefix
    #[arg(value_name = "volume")]
    id: String,

    /// Node ID or ID prefix
    #[arg(value_name = "node")]
    node: String,
}

impl DetachArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let node = find_node(&client, &self.node, Length::Short).await?;
        let id = find_csi(&client, &self.id).await?;
        let asked = client.csi().detach(&id, &node).await;
        asked.map_err(|error| CommandError::request("detaching volume", &error))?;
        context.ui.document(&json!({ "ID": id, "NodeID": node, "Detached": true }));
        Ok(Exit::OK)
    }
}
