//! `node config`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Show or change the servers that a client agent connects to
#[derive(clap::Args, Debug)]
pub(crate) struct ConfigArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// List the addresses of the servers
    #[arg(long)]
    servers: bool,

    /// Replace the client's servers with these addresses
    #[arg(long, value_name = "addresses", value_delimiter = ',')]
    update_servers: Vec<String>,
}

impl ConfigArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        if !self.servers && self.update_servers.is_empty() {
            let text = "The '-servers' or '-update-servers' flag(s) must be set";
            return Err(
                CommandError::usage(text).hint("For additional help try 'nomadctl node config -help'")
            );
        }
        let client = context.client(&self.global)?;
        if !self.update_servers.is_empty() {
            let asked = client.agent().set_servers(&self.update_servers).await;
            asked.map_err(|error| CommandError::request("updating server list", &error))?;
            context.ui.report("Updated server list", &json!({ "Servers": self.update_servers }));
            return Ok(Exit::OK);
        }
        let asked = client.agent().servers().await;
        let servers = asked.map_err(|error| CommandError::request("querying server list", &error))?.value;
        context.ui.report(&servers.join("\n"), &json!({ "Servers": servers }));
        Ok(Exit::OK)
    }
}
