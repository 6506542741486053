//! `node stop-foreign`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::{NO_NODE, find_node, querying};

/// Stop the allocations that a node runs for another cluster
///
/// A client that joins a new cluster keeps running the allocations of the old one, in case a snapshot of it is
/// restored; `node status` lists them. This command permanently stops one or all of them.
#[derive(clap::Args, Debug)]
pub(crate) struct StopForeignArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Node ID or ID prefix
    #[arg(value_name = "node")]
    node: Option<String>,

    /// ID or ID prefix of the allocation to stop. Default: all of them
    #[arg(value_name = "allocation")]
    alloc: Option<String>,
}

impl StopForeignArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        const HELP: &str = "For additional help try 'nomadctl node stop-foreign -help'";
        let client = context.client(&self.global)?;
        let prefix = self.node.as_deref().ok_or_else(|| CommandError::usage(NO_NODE).hint(HELP))?;
        let node = find_node(&client, prefix, Length::Short).await?;
        let alloc = match &self.alloc {
            None => None,
            Some(prefix) => {
                let attributes = client.nodes().info(&node).await.map_err(querying)?.value.attributes;
                let ids = attributes.keys().filter_map(|key| key.strip_prefix(primitives::FOREIGN_ALLOC));
                let found: Vec<&str> = ids.filter(|id| id.starts_with(prefix)).collect();
                let [only] = found.as_slice() else {
                    let text = format!(
                        "{} allocations of another cluster have the ID prefix {prefix:?}",
                        found.len()
                    );
                    return Err(if found.is_empty() {
                        CommandError::not_found(text)
                    } else {
                        CommandError::ambiguous(text)
                    });
                };
                Some((*only).to_owned())
            }
        };
        let asked = client.client().stop_foreign(&node, alloc.as_deref()).await;
        let stopped = asked.map_err(|error| CommandError::request("stopping allocations", &error))?;

        let result = json!({ "NodeID": node, "Stopped": stopped });
        context
            .ui
            .report(&format!("Allocations of another cluster that are being stopped: {stopped}"), &result);
        Ok(Exit::OK)
    }
}
