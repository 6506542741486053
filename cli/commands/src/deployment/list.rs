//! `deployment list`.

use api::Query;
use frontend::format::{Length, OutputArgs, document};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};

use crate::show;

/// List deployments
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// List only deployments that match this filter expression
    #[arg(long, value_name = "expression")]
    filter: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let query = Query { filter: self.filter.clone(), ..Query::default() };
        let asked = client.deployments().list(query).await;
        let reply = asked.map_err(|error| CommandError::request("retrieving deployments", &error))?;
        let mut reply = document::DEPLOYMENT.of(reply);
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
        }
        reply.value.sort_by_key(|deployment| std::cmp::Reverse(deployment.create_index));
        context.ui.print(&show::deployment_list(&reply.value, Length::verbose(self.verbose)));
        Ok(Exit::OK)
    }
}
