//! `acl token list`.

use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

/// List ACL tokens, without their secrets
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    answer: AnswerArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| client.acl().tokens().await;
        self.answer
            .print(context, "listing ACL tokens", ask, |found| {
                show::acl_token_list(found, context.clock.now_ns())
            })
            .await
    }
}
