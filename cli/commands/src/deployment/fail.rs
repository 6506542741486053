//! `deployment fail`.

use frontend::CommandResult;
use frontend::Context;

use super::change::ChangeArgs;

/// Fail a deployment
///
/// No more allocations are replaced. With `auto_revert`, the job reverts to its last stable version.
#[derive(clap::Args, Debug)]
pub(crate) struct FailArgs {
    #[command(flatten)]
    change: ChangeArgs,
}

impl FailArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let change = async |client: &api::Client, id: &str| client.deployments().fail(id).await;
        self.change.run(context, ("failing deployment", "failed"), change).await
    }
}
