//! `whatif add`.

use frontend::{CommandError, CommandResult, Context};
use serde_json::json;

use super::ask::AskArgs;

/// Simulate adding nodes
///
/// The new nodes are copies of an existing one. Shows which waiting allocations would be placed on them, and how full
/// the nodes would be. Nothing is changed.
#[derive(clap::Args, Debug)]
pub(crate) struct AddArgs {
    #[command(flatten)]
    ask: AskArgs,

    /// Name or ID prefix of the node to copy
    #[arg(long, value_name = "node")]
    like: Option<String>,

    /// Number of nodes to add
    #[arg(value_name = "count")]
    count: String,
}

impl AddArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let count: u32 = self
            .count
            .parse()
            .map_err(|_| CommandError::usage(format!("Invalid count {:?}: expected a number", self.count)))?;
        let like = self
            .like
            .as_ref()
            .ok_or_else(|| CommandError::usage("Name the node that the new ones are like: -like <node>"))?;
        self.ask.ask(&json!({ "Add": { "Count": count, "Like": like } }), None, context).await
    }
}
