//! `whatif scale`.

use frontend::{CommandResult, Context};
use serde_json::json;

use super::ask::AskArgs;
use crate::job::GroupCount;

/// Simulate changing the count of a task group
///
/// The group may be left out when the job has only one. Nothing is changed.
#[derive(clap::Args, Debug)]
pub(crate) struct ScaleArgs {
    #[command(flatten)]
    ask: AskArgs,

    /// ID of the job
    #[arg(value_name = "job")]
    job: String,

    #[command(flatten)]
    target: GroupCount,
}

impl ScaleArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let (group, count) = self.target.parse()?;
        let question =
            json!({ "Scale": { "JobID": self.job, "Group": group.unwrap_or_default(), "Count": count } });
        self.ask.ask(&question, None, context).await
    }
}
