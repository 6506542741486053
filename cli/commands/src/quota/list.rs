//! `quota list`.

use api::Query;
use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

/// List quotas
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    answer: AnswerArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| client.quotas().list(Query::default()).await;
        self.answer.print(context, "retrieving quotas", ask, |found| show::quota_list(found)).await
    }
}
