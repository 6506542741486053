//! `operator autopilot get-config`.

use frontend::CommandResult;
use frontend::Context;

use crate::answer::AnswerArgs;
use crate::show;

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
