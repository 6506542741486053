//! `server join`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Join a server to other servers
///
/// Servers of the same region form one cluster, so this server must not belong to a different one yet. Servers of
/// different regions federate: joining any two is enough, and the others learn of it.
#[derive(clap::Args, Debug)]
pub(crate) struct JoinArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Addresses of the servers to join, as host:port with the RPC port
    #[arg(value_name = "address", required = true)]
    addresses: Vec<String>,
}

impl JoinArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.agent().join(&self.addresses).await;
        let reply = asked.map_err(|error| CommandError::request("joining", &error))?;
        if !reply.value.error.is_empty() {
            return Err(CommandError::failed(format!("Error joining: {}", reply.value.error)));
        }

        let result = json!({ "Joined": reply.value.joined });
        context.ui.report(&format!("Joined {} servers successfully", reply.value.joined), &result);
        Ok(Exit::OK)
    }
}
