//! `operator raft list-peers`.

use commands::show;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};

/// List the Raft peers
#[derive(clap::Args, Debug)]
pub(crate) struct ListPeersArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Allow any server to answer, not only the leader
    #[arg(long)]
    stale: bool,
}

impl ListPeersArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.operator().raft_configuration(self.stale).await;
        let reply = asked.map_err(|error| CommandError::request("getting peers", &error))?;
        context.ui.print(&show::raft_peers(&reply.value));
        Ok(Exit::OK)
    }
}
