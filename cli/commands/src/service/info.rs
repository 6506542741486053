//! `service info`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Length, OutputArgs, PageArgs};
use frontend::{CommandError, CommandResult, Exit};

use super::find::find_service;
use super::read_health;
use crate::show;

/// Show the registrations of a service, and the results of their checks
#[derive(clap::Args, Debug)]
pub(crate) struct InfoArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    page: PageArgs,

    /// Show all details of each registration
    #[arg(long)]
    verbose: bool,

    /// Service name or name prefix
    #[arg(value_name = "service")]
    name: String,
}

impl InfoArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let name = find_service(&client, &self.name).await?;
        let failed = |error| CommandError::request("querying services", &error);
        let reply = match read_health(&client, self.page.query(), "name", &name).await.map_err(failed)? {
            Some(reply) => reply,
            None => client.services().info(&name, self.page.query()).await.map_err(failed)?,
        };
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
        }
        context.ui.print(&show::service_info(&reply.value, Length::verbose(self.verbose)));
        context.next_page(&reply.meta.next_token);
        Ok(Exit::OK)
    }
}
