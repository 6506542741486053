//! `whatif lose`.

use frontend::{CommandResult, Context};
use serde_json::json;

use super::ask::AskArgs;
use super::select::SelectArgs;

/// Simulate losing nodes
///
/// Shows where allocations would be replaced, which could not be placed and why, and how full the other nodes would be.
/// For example, 'nomadctl whatif lose -meta rack=r2' shows whether the cluster survives the loss of a rack. Nothing is
/// changed.
#[derive(clap::Args, Debug)]
pub(crate) struct LoseArgs {
    #[command(flatten)]
    ask: AskArgs,
    #[command(flatten)]
    select: SelectArgs,
}

impl LoseArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.ask.ask(&json!({ "Lose": self.select.json()? }), None, context).await
    }
}
