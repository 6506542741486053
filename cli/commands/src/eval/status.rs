//! `eval status`.

use api::Query;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::follow_into;
use frontend::format::{Length, OutputArgs, document};
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find_eval;
use crate::show;

/// Show an evaluation
///
/// Shows its placements, and the reasons for those that failed.
#[derive(clap::Args, Debug, Default)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Follow the evaluation and its deployment
    #[arg(long)]
    monitor: bool,

    /// Show full IDs and more details
    #[arg(long)]
    verbose: bool,

    /// Evaluation ID or ID prefix
    #[arg(value_name = "evaluation")]
    id: String,
}

impl StatusArgs {
    /// Arguments for another command that shows an evaluation.
    pub(crate) fn of(global: GlobalArgs, output: OutputArgs, verbose: bool, id: String) -> StatusArgs {
        StatusArgs { global, output, verbose, id, ..StatusArgs::default() }
    }

    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let length = Length::verbose(self.verbose);
        let querying = |error| CommandError::request("querying evaluation", &error);
        let id = &find_eval(&client, &self.id, length).await?;
        if self.monitor {
            self.output.reserve_stdout(context.ui);
            let mut result = json!({});
            let exit = follow_into(&client, context, length, id, &mut result).await?;
            context.ui.event(&result["Evaluation"]);
            return Ok(exit);
        }
        let reply = document::EVAL.of(client.evals().info(id, Query::default()).await.map_err(querying)?);
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
        }
        let placed = client.evals().allocations(id).await.map_err(querying)?.value;
        context.ui.print(&show::eval_status(&reply.value, &placed, context.hints, context.clock, length));
        context.web_hint(&client, "evaluation details", &format!("evaluations?currentEval={id}"));
        Ok(Exit::OK)
    }
}
