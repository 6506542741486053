//! `operator autopilot get-config`.

use crate::CommandResult;
use crate::commands::answer::AnswerArgs;
use crate::commands::show;
use crate::context::Context;

/// Show the autopilot configuration
#[derive(clap::Args, Debug)]
pub(crate) struct GetConfigArgs {
    #[command(flatten)]
    answer: AnswerArgs,
}

impl GetConfigArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ask = async |client: &api::Client| client.operator().autopilot().await;
        self.answer.print(context, "querying Autopilot configuration", ask, show::autopilot_config).await
    }
}
