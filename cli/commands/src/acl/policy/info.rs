//! `acl policy info`.

use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

/// Show an ACL policy with its rules
#[derive(clap::Args, Debug)]
pub(crate) struct InfoArgs {
    #[command(flatten)]
    answer: AnswerArgs,

    /// Name of a policy
    #[arg(value_name = "policy")]
    id: String,
}

impl InfoArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| client.acl().policy(&self.id).await;
        self.answer.print(context, "fetching info on ACL policy", ask, show::acl_policy).await
    }
}
