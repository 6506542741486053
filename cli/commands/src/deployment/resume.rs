//! `deployment resume`.

use frontend::CommandResult;
use frontend::Context;

use super::change::ChangeArgs;

/// Resume a paused deployment
#[derive(clap::Args, Debug)]
pub(crate) struct ResumeArgs {
    #[command(flatten)]
    change: ChangeArgs,
}

impl ResumeArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let change = async |client: &api::Client, id: &str| client.deployments().resume(id).await;
        self.change.run(context, ("resuming deployment", "resumed"), change).await
    }
}
