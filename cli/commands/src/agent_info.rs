//! `agent-info`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult};

use super::show;

/// Show the status of the agent
#[derive(clap::Args, Debug)]
pub(super) struct AgentInfoArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
}

impl AgentInfoArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let reply = client
            .agent()
            .itself()
            .await
            .map_err(|error| CommandError::request("querying agent info", &error))?;
        self.output.print(context.ui, &reply.raw, || show::agent_info(&reply.raw))
    }
}
