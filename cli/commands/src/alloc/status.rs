//! `alloc status`.

use api::{Client, Query};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Length, OutputArgs, document};
use frontend::{CommandError, CommandResult, Exit};
use serde_json::Value;

use super::find::{PrefixMatch, look_for, read};
use super::page::page_of;
use crate::id_prefix::IdPrefix;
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
                return Err(CommandError::usage(
                    "This command takes one argument unless -json or -t is given: <allocation>\nFor additional \
                     help try 'nomadctl alloc status -help'",
                ));
            }
            let asked = client.allocs().list(Query::default()).await;
            let reply = asked.map_err(|error| CommandError::request("querying allocations", &error))?;
            let reply = document::ALLOC_STUB.of(reply);
            return self.output.print_data(context.ui, &reply.raw);
        };
        let stub = match look_for(&client, context, prefix, length).await? {
            PrefixMatch::One(stub) => stub,
            PrefixMatch::Several(_) if context.ui.is_json() => {
                return self.print_matches(&client, context, prefix).await;
            }
            PrefixMatch::Several(text) => {
                context.ui.print(&text);
                return Ok(Exit::OK);
            }
        };
        let reply = document::ALLOC.of(read(&client, &stub.id).await?);
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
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

    /// Lists the allocations that share a prefix. As in Nomad, that is not an error.
    async fn print_matches(&self, client: &Client, context: &Context<'_>, prefix: &str) -> CommandResult {
        let list = async |query| client.list::<Value>("/v1/allocations", query).await;
        let matches =
            IdPrefix::new(prefix)?.matches(list, |alloc| alloc["ID"].as_str().unwrap_or_default()).await;
        let mut allocs =
            Value::from(matches.map_err(|error| CommandError::request("querying allocations", &error))?);

        document::ALLOC_STUB.complete(&mut allocs);
        self.output.print_data(context.ui, &allocs)
    }
}
