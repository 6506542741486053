//! `acl token info`.

use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

/// Show an ACL token
#[derive(clap::Args, Debug)]
pub(crate) struct InfoArgs {
    #[command(flatten)]
    answer: AnswerArgs,

    /// Accessor ID of a token
    #[arg(value_name = "accessor")]
    id: String,
}

impl InfoArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| client.acl().token(&self.id).await;
        self.answer.print(context, "fetching token", ask, show::acl_token).await
    }
}
