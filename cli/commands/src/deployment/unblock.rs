//! `deployment unblock`.

use frontend::CommandResult;
use frontend::Context;

use super::change::ChangeArgs;

/// Unblock a deployment
///
/// Resumes a multi-region deployment that is waiting for other regions. Other deployments never need this.
#[derive(clap::Args, Debug)]
pub(crate) struct UnblockArgs {
    #[command(flatten)]
    change: ChangeArgs,
}

impl UnblockArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let change = async |client: &api::Client, id: &str| client.deployments().unblock(id).await;
        self.change.run(context, ("unblocking deployment", "unblocked"), change).await
    }
}
