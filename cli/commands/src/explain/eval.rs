//! `explain eval`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult};

use super::page::NodesArgs;
use crate::eval::find_eval;

/// Explain the failed placements of an evaluation, using the current state
///
/// Shows the groups that it could not place, or all groups of its job. For the result at the time it ran, use 'eval
/// status'.
#[derive(clap::Args, Debug)]
pub(crate) struct EvalArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    nodes: NodesArgs,

    /// Evaluation ID or ID prefix
    #[arg(value_name = "evaluation")]
    id: String,
}

impl EvalArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let explaining = |error| CommandError::request("explaining evaluation", &error);
        let id = find_eval(&client, &self.id, self.nodes.length()).await?;
        let reply = client.explain().eval(&id, self.nodes.query()).await.map_err(explaining)?;
        self.nodes.print(&reply, &self.output, context)
    }
}
