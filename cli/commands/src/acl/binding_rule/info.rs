//! `acl binding-rule info`.

use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

/// Show a binding rule
#[derive(clap::Args, Debug)]
pub(crate) struct InfoArgs {
    #[command(flatten)]
    answer: AnswerArgs,

    /// ID of a binding rule
    #[arg(value_name = "rule")]
    id: String,
}

impl InfoArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| client.acl().binding_rule(&self.id).await;
        self.answer.print(context, "reading ACL binding rule", ask, show::acl_binding_rule).await
    }
}
