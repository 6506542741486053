//! `operator raft list-peers`.

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};

use crate::show;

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
        context.ui.report(&show::raft_peers(&reply.value), &reply.raw);
        Ok(Exit::OK)
    }
}
