//! `acl auth-method list`.

use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

/// List auth methods
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    answer: AnswerArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| client.acl().auth_methods().await;
        self.answer
            .print(context, "listing ACL auth methods", ask, |found| show::acl_auth_method_list(found))
            .await
    }
}
