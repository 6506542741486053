//! `namespace list`.

use api::Query;
use frontend::CommandResult;
use frontend::Context;
use frontend::format::document;

use crate::answer::AnswerArgs;
use crate::show;

/// List namespaces
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    answer: AnswerArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| {
            client.namespaces().list(Query::default()).await.map(|reply| document::NAMESPACE.of(reply))
        };
        self.answer.print(context, "retrieving namespaces", ask, |found| show::namespace_list(found)).await
    }
}
