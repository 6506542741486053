//! `acl auth-method list`.

use crate::CommandResult;
use crate::commands::answer::AnswerArgs;
use crate::commands::show;
use crate::context::Context;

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
