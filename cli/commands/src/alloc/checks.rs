//! `alloc checks`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult};

use super::find::alloc_or_job;
use crate::show;

/// Show the latest results of an allocation's health checks
#[derive(clap::Args, Debug)]
pub(crate) struct ChecksArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Allocation ID or ID prefix
    #[arg(value_name = "allocation")]
    id: String,
}

impl ChecksArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let alloc = alloc_or_job(&client, context, &self.id, false, None).await?;
        let asked = client.client().alloc_checks(&alloc.id).await;
        let reply = asked.map_err(|error| CommandError::request("querying allocation", &error))?;
        self.output.print(context.ui, &reply.raw, || {
            let checks: Vec<_> = reply.value.unwrap_or_default().into_values().collect();
            show::alloc_checks(checks, context.clock)
        })
    }
}
