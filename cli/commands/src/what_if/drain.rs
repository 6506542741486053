//! `whatif drain`.

use frontend::{CommandResult, Context};
use serde_json::json;

use super::ask::AskArgs;
use super::select::SelectArgs;

/// Simulate draining nodes
///
/// Shows where allocations would move, which could not be placed and why, and how full the nodes would be. Changes in
/// progress are assumed to finish first. Nothing is changed.
#[derive(clap::Args, Debug)]
pub(crate) struct DrainArgs {
    #[command(flatten)]
    ask: AskArgs,
    #[command(flatten)]
    select: SelectArgs,
}

impl DrainArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.ask.ask(&json!({ "Drain": self.select.json()? }), None, context).await
    }
}
