//! `acl policy list`.

use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

/// List ACL policies
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    answer: AnswerArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| client.acl().policies().await;
        self.answer.print(context, "listing ACL policies", ask, |found| show::acl_policy_list(found)).await
    }
}
