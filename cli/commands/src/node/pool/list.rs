//! `node pool list`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{OutputArgs, PageArgs, document};
use frontend::{CommandError, CommandResult, Exit};

use crate::show;

/// List node pools
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    page: PageArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let query = self.page.query();
        let asked = client.node_pools().list(query).await;
        let reply = asked.map_err(|error| CommandError::request("querying node pools", &error))?;
        let reply = document::NODE_POOL.of(reply);
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
        }
        context.ui.print(&show::node_pool_list(&reply.value));
        context.next_page(&reply.meta.next_token);
        Ok(Exit::OK)
    }
}
