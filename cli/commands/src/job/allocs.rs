//! `job allocs`.

use api::JobQuery;
use frontend::format::{Length, OutputArgs, document};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};

use super::find::{find_job, in_namespace};
use crate::show;

/// List the allocations of a job
#[derive(clap::Args, Debug)]
pub(crate) struct AllocsArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Also list allocations of earlier jobs with the same ID
    #[arg(long)]
    all: bool,

    /// Show full IDs and more details
    #[arg(long)]
    verbose: bool,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: String,
}

impl AllocsArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let job = find_job(&client, context, &self.job).await?;
        let of = if self.all { JobQuery::All } else { JobQuery::Current };
        let reply = in_namespace(&client, &job)
            .jobs()
            .allocations(&job.id, of)
            .await
            .map_err(|error| CommandError::request("retrieving allocations", &error))?;
        let reply = document::ALLOC_STUB.of(reply);
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
        }
        let mut allocs = reply.value;
        allocs.sort_by_key(|alloc| std::cmp::Reverse(alloc.create_index));
        context.ui.print(&show::alloc_table(&allocs, context.clock, Length::verbose(self.verbose)));
        Ok(Exit::OK)
    }
}
