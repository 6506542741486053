//! `acl binding-rule list`.

use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

/// List binding rules
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    answer: AnswerArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| client.acl().binding_rules().await;
        self.answer
            .print(context, "listing ACL binding rules", ask, |found| show::acl_binding_rule_list(found))
            .await
    }
}
