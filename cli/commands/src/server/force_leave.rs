//! `server force-leave`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Force a failed server to leave the cluster
///
/// Failed servers are removed automatically after a while if autopilot's CleanupDeadServers is on. A server that still
/// answers is not removed at once: the leader lists it as leaving for a minute, and removes it if it stops in that
/// time. An unknown server is treated as having left already. Servers that have left stay in 'server members' for a
/// day.
#[derive(clap::Args, Debug)]
pub(crate) struct ForceLeaveArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Also remove the server from the list of 'server members'
    #[arg(long)]
    prune: bool,

    /// Name of the server, as 'server members' shows it
    #[arg(value_name = "name")]
    name: String,
}

impl ForceLeaveArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.agent().force_leave(&self.name, self.prune).await;
        let answer = asked.map_err(|error| CommandError::request("force-leaving server", &error))?.value;
        match answer["Stays"].as_str() {
            Some(reason) => Err(CommandError::failed(format!("Error force-leaving server: {reason}"))),
            None => {
                context.ui.document(&json!({ "Name": self.name, "Pruned": self.prune }));
                Ok(Exit::OK)
            }
        }
    }
}
