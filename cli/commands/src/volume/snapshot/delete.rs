//! `volume snapshot delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use crate::volume::secrets::SecretArgs;

/// Delete a snapshot of a CSI volume
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    secrets: SecretArgs,

    /// ID of a plugin
    #[arg(value_name = "plugin")]
    plugin: String,

    /// ID of a snapshot
    #[arg(value_name = "snapshot")]
    snapshot: String,
}

impl DeleteArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let secrets = self.secrets.secrets()?;
        let asked = client.csi().delete_snapshot(&self.plugin, &self.snapshot, &secrets).await;
        asked.map_err(|error| CommandError::request("deleting snapshot", &error))?;
        context.ui.document(&json!({ "PluginID": self.plugin, "ID": self.snapshot, "Deleted": true }));
        Ok(Exit::OK)
    }
}
