//! `alloc status`.

use api::Query;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Length, OutputArgs, document};
use frontend::{CommandError, CommandResult, Exit};

use super::find::{PrefixMatch, look_for, read};
use super::page::page_of;
use crate::show;
use crate::status::DetailArgs;

/// Show an allocation
///
/// Shows its tasks with their resource usage and events. With -json and without an ID, lists all allocations.
#[derive(clap::Args, Debug, Default)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Show the tasks only
    #[arg(long)]
    short: bool,

    /// Show detailed resource usage of the tasks
    #[arg(long)]
    stats: bool,

    /// Show full IDs and placement metrics
    #[arg(long)]
    verbose: bool,

    /// Allocation ID or ID prefix
    #[arg(value_name = "allocation")]
    id: Option<String>,
}

impl StatusArgs {
    /// Arguments for another command that shows an allocation.
    pub(crate) fn of(global: GlobalArgs, output: OutputArgs, detail: DetailArgs, id: String) -> StatusArgs {
        let DetailArgs { verbose, short, stats, .. } = detail;
        StatusArgs { global, output, short, stats, verbose, id: Some(id) }
    }

    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let length = Length::verbose(self.verbose);
        let Some(prefix) = &self.id else {
            if !self.output.is_machine() {
                return Err(CommandError::failed(
                    "This command takes one argument unless -json or -t is given: <allocation>\nFor additional \
                     help try 'nomadctl alloc status -help'",
                ));
            }
            let asked = client.allocs().list(Query::default()).await;
            let reply = asked.map_err(|error| CommandError::request("querying allocations", &error))?;
            let reply = document::ALLOC_STUB.of(reply);
            context.ui.print(&self.output.render(&reply.raw)?.unwrap_or_default());
            return Ok(Exit::OK);
        };
        let stub = match look_for(&client, context, prefix, length).await? {
            PrefixMatch::One(stub) => stub,
            PrefixMatch::Several(text) => {
                context.ui.print(&text);
                return Ok(Exit::OK);
            }
        };
        let reply = document::ALLOC.of(read(&client, &stub.id).await?);
        if let Some(text) = self.output.render(&reply.raw)? {
            context.ui.print(&text);
            return Ok(Exit::OK);
        }
        let text = if self.short {
            show::alloc_short(&reply.value, context.clock, length)
        } else {
            let page = show::AllocPage { stats: self.stats, ..page_of(&client, reply.value).await };
            show::alloc_status(&page, context.clock, length)
        };
        context.ui.print(&text);
        context.web_hint(&client, "allocation details", &format!("allocations/{}", stub.id));
        Ok(Exit::OK)
    }
}
