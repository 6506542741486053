//! `node pool info`.

use frontend::CommandResult;
use frontend::Context;
use frontend::format::document;

use crate::answer::AnswerArgs;
use crate::show;

/// Show a node pool
#[derive(clap::Args, Debug)]
pub(crate) struct InfoArgs {
    #[command(flatten)]
    answer: AnswerArgs,

    /// Name of a node pool
    #[arg(value_name = "node pool")]
    name: String,
}

impl InfoArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| {
            client.node_pools().info(&self.name).await.map(|reply| document::NODE_POOL.of(reply))
        };
        self.answer.print(context, "querying node pool", ask, show::node_pool).await
    }
}
