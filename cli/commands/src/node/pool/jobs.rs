//! `node pool jobs`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{OutputArgs, PageArgs};
use frontend::{CommandError, CommandResult, Exit};

use crate::show;

/// List the jobs of a pool
#[derive(clap::Args, Debug)]
pub(crate) struct JobsArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    page: PageArgs,

    /// Name of a node pool
    #[arg(value_name = "node pool")]
    pool: String,
}

impl JobsArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let query = self.page.query();
        let asked = client.node_pools().jobs(&self.pool, query).await;
        let reply = asked.map_err(|error| CommandError::request("querying jobs", &error))?;
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
        }
        context.ui.print(&show::pool_job_list(&reply.value, context.clock));
        context.next_page(&reply.meta.next_token);
        Ok(Exit::OK)
    }
}
