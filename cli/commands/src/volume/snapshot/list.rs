//! `volume snapshot list`.

use api::Query;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};

use crate::show;
use crate::volume::secrets::SecretArgs;

/// List the volume snapshots of a CSI plugin
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    secrets: SecretArgs,

    /// ID of the plugin
    #[arg(long, value_name = "plugin")]
    plugin: Option<String>,

    /// Number of snapshots per page
    #[arg(long, value_name = "count", default_value_t = 30)]
    per_page: u32,

    /// Token of the page to show, as printed with the previous page
    #[arg(long, value_name = "token")]
    page_token: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,
}

impl ListArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let plugin = self.plugin.clone().ok_or_else(|| CommandError::usage("-plugin is needed"))?;
        let client = context.client(&self.global)?;
        let query =
            Query { per_page: self.per_page, next_token: self.page_token.clone(), ..Query::default() };
        let response =
            client.csi().snapshots(query.with("plugin_id", plugin), &self.secrets.secrets()?).await;
        let reply = response.map_err(|error| CommandError::request("listing snapshots", &error))?;
        context.ui.document(&reply.raw);

        let found = reply.value;
        if found.snapshots.is_empty() {
            context.ui.print("No snapshots");
            return Ok(Exit::OK);
        }
        context.ui.print(&show::csi_snapshots(&found.snapshots));
        context.next_page(&found.next_token);
        Ok(Exit::OK)
    }
}
