//! `namespace status`.

use frontend::CommandResult;
use frontend::Context;
use frontend::format::document;

use crate::answer::AnswerArgs;
use crate::show;

/// Show a namespace
#[derive(clap::Args, Debug)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    answer: AnswerArgs,

    /// Name of a namespace
    #[arg(value_name = "namespace")]
    name: String,
}

impl StatusArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| {
            client.namespaces().info(&self.name).await.map(|reply| document::NAMESPACE.of(reply))
        };
        self.answer.print(context, "querying namespace", ask, show::namespace).await
    }
}
