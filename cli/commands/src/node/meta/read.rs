//! `node meta read`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult};

use super::super::find::node_or_own;
use crate::show;

/// Show the metadata of a node
///
/// Metadata set with 'node meta apply' overrides that of the agent's configuration.
#[derive(clap::Args, Debug)]
pub(crate) struct ReadArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Node ID or ID prefix. Default: the node of the agent that the command connects to
    #[arg(long, value_name = "id")]
    node_id: Option<String>,
}

impl ReadArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let node = node_or_own(&client, self.node_id.as_deref()).await?;
        let asked = client.client().metadata(&node).await;
        let reply = asked.map_err(|error| CommandError::request("reading dynamic node metadata", &error))?;
        self.output.print(context.ui, &reply.raw, || show::node_metadata(&reply.value))
    }
}
