//! `acl auth-method info`.

use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

/// Show an auth method
#[derive(clap::Args, Debug)]
pub(crate) struct InfoArgs {
    #[command(flatten)]
    answer: AnswerArgs,

    /// Name of an auth method
    #[arg(value_name = "method")]
    id: String,
}

impl InfoArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| client.acl().auth_method(&self.id).await;
        self.answer.print(context, "reading ACL auth method", ask, show::acl_auth_method).await
    }
}
