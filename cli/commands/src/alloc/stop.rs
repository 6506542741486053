//! `alloc stop`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::follow_and_report;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::{PrefixMatch, look_for};

/// Stop an allocation
///
/// The scheduler replaces it with a new allocation. To replace one that has failed, use `job eval -force-reschedule`.
#[derive(clap::Args, Debug)]
pub(crate) struct StopArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Return without following the evaluation
    #[arg(long)]
    detach: bool,

    /// Skip the shutdown delays
    #[arg(long)]
    no_shutdown_delay: bool,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Allocation ID or ID prefix
    #[arg(value_name = "allocation")]
    id: String,
}

impl StopArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let length = Length::verbose(self.verbose);
        let alloc = match look_for(&client, context, &self.id, length).await? {
            PrefixMatch::One(alloc) => alloc,
            PrefixMatch::Several(text) => return Err(CommandError::ambiguous(text)),
        };
        let asked = client.allocs().stop(&alloc.id, self.no_shutdown_delay).await;
        let eval_id =
            asked.map_err(|error| CommandError::request("stopping allocation", &error))?.value.eval_id;

        let result = json!({ "AllocID": alloc.id, "EvalID": eval_id });
        if self.detach {
            context.ui.report(&eval_id, &result);
            return Ok(Exit::OK);
        }
        follow_and_report(&client, context, length, &eval_id, result).await
    }
}
