//! `eval delete`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Delete evaluations
///
/// Meant for emergencies, when more evaluations are queued than the servers can process. Commands that wait for a
/// deleted evaluation are not notified. The evaluation broker must be paused first.
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Delete the evaluations of all namespaces that match this filter expression
    #[arg(long, value_name = "expression", conflicts_with = "ids", required_unless_present = "ids")]
    filter: Option<String>,

    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,

    /// IDs of evaluations
    #[arg(value_name = "evaluation id")]
    ids: Vec<String>,
}

impl DeleteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.operator().scheduler().await;
        let answer =
            asked.map_err(|error| CommandError::request("querying scheduler configuration", &error))?;
        if !answer.value.scheduler_config.pause_eval_broker {
            let set_config = context.hints.command("operator scheduler set-config");
            context.ui.print(&format!(
                "To delete evaluations you must first pause the eval broker by running \
                 \"{set_config} -pause-eval-broker=true\"\n\
                 After the deletion is complete, unpause the eval broker by running \
                 \"{set_config} -pause-eval-broker=false\""
            ));
            return Err(CommandError::failed("Eval broker is not paused"));
        }
        let filter = self.filter.as_deref().unwrap_or("");
        let question = format!("Are you sure you want to delete every evaluation that fulfils {filter:?}?");
        if !filter.is_empty() && !self.yes && !context.ui.confirm(&question) {
            context.ui.report("Cancelling eval deletion", &json!({ "Canceled": true }));
            return Ok(Exit::OK);
        }
        let deleted = client.evals().delete(&self.ids, filter).await;
        let deleted = deleted.map_err(|error| CommandError::request("deleting evaluations", &error))?;
        let count = deleted.value["Count"].as_u64().unwrap_or(0);
        let noun = if count == 1 { "evaluation" } else { "evaluations" };
        context.ui.report(&format!("Successfully deleted {count} {noun}"), &json!({ "Count": count }));
        Ok(Exit::OK)
    }
}
