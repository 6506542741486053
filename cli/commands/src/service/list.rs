//! `service list`.

use api::Query;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Exit};

use crate::show;

/// List the services in the built-in service registry
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Show only names
    #[arg(long)]
    name: bool,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let asked = client.services().list(Query::default()).await;
        let reply = asked.map_err(|error| CommandError::request("listing service registrations", &error))?;
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
        }
        let all_namespaces = client.config().namespace.as_deref() == Some("*");
        let text = if self.name {
            show::service_names(&reply.value)
        } else {
            show::service_list(&reply.value, all_namespaces)
        };
        context.ui.print(&text);
        Ok(Exit::OK)
    }
}
