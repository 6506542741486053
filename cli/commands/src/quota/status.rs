//! `quota status`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Exit};

use super::usage::usages;
use crate::show;

/// Show a quota and its usage in each region
#[derive(clap::Args, Debug)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Name of a quota
    #[arg(value_name = "quota")]
    name: String,
}

impl StatusArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let asked = client.quotas().info(&self.name).await;
        let quota = asked.map_err(|error| CommandError::request("querying quota", &error))?;
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &quota.raw);
        }
        let usages = usages(&client, &quota.value).await;
        let used = usages.found.into_iter().map(|(region, usage)| (region, usage.value)).collect();
        context.ui.print(&show::quota(&quota.value, &used, &usages.failed));
        Ok(Exit::OK)
    }
}
