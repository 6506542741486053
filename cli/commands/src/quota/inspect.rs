//! `quota inspect`.

use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Context, GlobalArgs};
use serde_json::json;

use super::usage::usages;

/// Print a quota and its usage in each region as JSON
#[derive(clap::Args, Debug)]
pub(crate) struct InspectArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Name of a quota
    #[arg(value_name = "quota")]
    name: String,
}

impl InspectArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let asked = client.quotas().info(&self.name).await;
        let quota = asked.map_err(|error| CommandError::request("querying quota", &error))?;
        let usages = usages(&client, &quota.value).await;
        let found: serde_json::Map<_, _> =
            usages.found.into_iter().map(|(region, usage)| (region, usage.raw)).collect();
        let all = json!({ "Spec": quota.raw, "UsageLookupErrors": usages.failed, "Usages": found });
        self.output.print_data(context.ui, &all)
    }
}
