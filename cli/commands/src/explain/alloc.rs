//! `explain alloc`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult};

use super::page::NodesArgs;
use crate::alloc::{PrefixMatch, look_for};

/// Explain where an allocation would be placed now
///
/// The allocation is treated as removed, so that its own node is a candidate too. For the metrics of its original
/// placement, use 'alloc status -verbose'.
#[derive(clap::Args, Debug)]
pub(crate) struct AllocArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    nodes: NodesArgs,

    /// Allocation ID or ID prefix
    #[arg(value_name = "allocation")]
    id: String,
}

impl AllocArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let alloc = match look_for(&client, context, &self.id, self.nodes.length()).await? {
            PrefixMatch::One(alloc) => alloc,
            PrefixMatch::Several(text) => return Err(CommandError::ambiguous(text)),
        };
        let asked = client.explain().alloc(&alloc.id, self.nodes.query()).await;
        let reply = asked.map_err(|error| CommandError::request("explaining allocation", &error))?;
        self.nodes.print(&reply, &self.output, context)
    }
}
