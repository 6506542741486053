//! `acl role list`.

use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

/// List ACL roles
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    answer: AnswerArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| client.acl().roles().await;
        self.answer.print(context, "listing ACL roles", ask, |found| show::acl_role_list(found)).await
    }
}
