//! `volume snapshot create`.

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::json;

use crate::show;
use crate::volume::find::find_csi;
use crate::volume::secrets::{SecretArgs, pairs};

/// Create a snapshot of a CSI volume
#[derive(clap::Args, Debug)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    secrets: SecretArgs,

    /// Parameter for the plugin, as key=value; may be repeated
    #[arg(long, value_name = "key=value")]
    parameter: Vec<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Volume ID or ID prefix
    #[arg(value_name = "volume")]
    id: String,

    /// Name of the snapshot
    #[arg(value_name = "name")]
    name: Option<String>,
}

impl CreateArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let volume = find_csi(&client, &self.id).await?;
        let snapshot = json!({
            "SourceVolumeID": volume, "Name": self.name.clone().unwrap_or_default(),
            "Secrets": self.secrets.secrets()?, "Parameters": pairs(&self.parameter)?,
        });
        let response = client.csi().create_snapshot(snapshot).await;
        let made = response.map_err(|error| CommandError::request("snapshotting volume", &error))?;
        context.ui.report(&show::csi_snapshots(&made.value.snapshots), &made.raw);
        Ok(Exit::OK)
    }
}
