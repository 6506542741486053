//! `operator autopilot health`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::canonical_json;
use frontend::{CommandError, CommandResult, Exit};

use crate::show;

/// Show the health of the servers
///
/// Health is reported as the leader sees it. The exit code is 0 even if servers are unhealthy.
#[derive(clap::Args, Debug)]
pub(crate) struct HealthArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Print the response as JSON
    #[arg(long)]
    json: bool,
}

impl HealthArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.operator().health().await;
        let reply = asked.map_err(|error| CommandError::request("querying Autopilot health", &error))?;
        if self.json {
            context.ui.print_data(&canonical_json(&reply.raw));
        } else {
            context.ui.print(&show::autopilot_health(&reply.value));
        }
        Ok(Exit::OK)
    }
}
