//! `node eligibility`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::{NO_NODE, named_node};

/// Make a node eligible or ineligible for new allocations
///
/// Running allocations are not affected.
#[derive(clap::Args, Debug)]
pub(crate) struct EligibilityArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Let the node take new allocations
    #[arg(long)]
    enable: bool,

    /// Give the node no new allocations
    #[arg(long)]
    disable: bool,

    /// Use the node of the agent that the command connects to
    #[arg(long = "self", id = "own")]
    own: bool,

    /// Node ID or ID prefix
    #[arg(value_name = "node")]
    id: Option<String>,
}

impl EligibilityArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        const HELP: &str = "For additional help try 'nomadctl node eligibility -help'";
        if self.enable == self.disable {
            let text = "Either the '-enable' or '-disable' flag must be set";
            return Err(CommandError::usage(text).hint(HELP));
        }
        let client = context.client(&self.global)?;
        let named = named_node(&client, self.own, self.id.as_deref(), Length::Short).await?;
        let id = named.ok_or_else(|| CommandError::usage(NO_NODE).hint(HELP))?;
        let asked = client.nodes().set_eligibility(&id, self.enable).await;
        asked.map_err(|error| CommandError::request("updating scheduling eligibility", &error))?;
        let word = if self.enable { "eligible" } else { "ineligible" };

        let result = json!({ "NodeID": id, "SchedulingEligibility": word });
        context.ui.report(&format!("Node {id:?} scheduling eligibility set: {word} for scheduling"), &result);
        Ok(Exit::OK)
    }
}
