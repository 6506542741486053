//! `connect intention list`.

use frontend::format::{OutputArgs, Table};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};

/// List the intentions for the services of a namespace
///
/// Of those that match a call, the first decides.
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let listed = context.client(&self.global)?.intentions().list().await;
        let reply = listed.map_err(|error| CommandError::request("listing intentions", &error))?;
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
        }
        if reply.value.is_empty() {
            context
                .ui
                .print("No intentions: calls are allowed within a namespace, and denied between namespaces");
            return Ok(Exit::OK);
        }

        let mut table = Table::new(&["Source", "Destination", "Action", "Description"]);
        for intention in reply.value {
            table.row([intention.source, intention.destination, intention.action, intention.description]);
        }
        context.ui.print(&table.render());
        Ok(Exit::OK)
    }
}
