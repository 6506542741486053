//! `explain eval`.

use api::Query;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult};

use super::page::NodesArgs;
use crate::alloc::even_prefix;
use crate::show;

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

    /// Evaluation id or id prefix
    #[arg(value_name = "evaluation")]
    id: String,
}

impl EvalArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let explaining = |error| CommandError::request("explaining evaluation", &error);
        let found =
            client.evals().list(Query::prefix(even_prefix(&self.id)?)).await.map_err(explaining)?.value;
        let id = match found.as_slice() {
            [] => {
                let text = format!("No evaluation(s) with prefix or id {:?} found", self.id);
                return Err(CommandError::failed(text));
            }
            [only] => &only.id,
            several => {
                let table = show::eval_list(several, self.nodes.length());
                return Err(CommandError::failed(format!("Prefix matched multiple evaluations\n\n{table}")));
            }
        };
        let reply = client.explain().eval(id, self.nodes.query()).await.map_err(explaining)?;
        self.nodes.print(&reply, &self.output, context)
    }
}
