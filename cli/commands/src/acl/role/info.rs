//! `acl role info`.

use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

/// Show an ACL role
#[derive(clap::Args, Debug)]
pub(crate) struct InfoArgs {
    #[command(flatten)]
    answer: AnswerArgs,

    /// Look up the role by name instead of by ID
    #[arg(long)]
    by_name: bool,

    /// ID of a role
    #[arg(value_name = "role")]
    id: String,
}

impl InfoArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| match self.by_name {
            true => client.acl().role_named(&self.id).await,
            false => client.acl().role(&self.id).await,
        };
        self.answer.print(context, "reading ACL role", ask, show::acl_role).await
    }
}
