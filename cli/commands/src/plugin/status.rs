//! `plugin status`.

use api::Query;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Length, OutputArgs};
use frontend::{CommandError, CommandResult, Exit};

use crate::show;

/// List storage plugins, or show one with its instances
#[derive(clap::Args, Debug)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Type of the plugins; only csi is supported
    #[arg(long = "type", value_name = "type", value_parser = ["csi"], default_value = "csi")]
    kind: String,

    /// Leave the allocations out
    #[arg(long)]
    short: bool,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Plugin ID or ID prefix
    #[arg(value_name = "plugin")]
    id: Option<String>,
}

impl StatusArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let query = self.id.as_ref().map_or_else(Query::default, Query::prefix);
        let asked = client.csi().plugins(query).await;
        let found = asked.map_err(|error| CommandError::request("querying plugins", &error))?;
        let Some(id) = &self.id else {
            if found.value.is_empty() && self.output.is_machine() {
                context.ui.warn("No CSI plugins");
                if self.output.json {
                    context.ui.print_data("[]");
                }
                return Ok(Exit::OK);
            }
            if self.output.is_machine() {
                return self.output.print_data(context.ui, &found.raw);
            }
            context.ui.print("Container Storage Interface");
            if found.value.is_empty() {
                context.ui.warn("No CSI plugins");
            } else {
                context.ui.print(&show::csi_plugin_list(&found.value));
            }
            return Ok(Exit::OK);
        };
        let exact = found.value.iter().find(|plugin| plugin.id == *id);
        let plugin = match (exact, found.value.as_slice()) {
            (Some(plugin), _) | (None, [plugin]) => plugin,
            (None, []) => {
                let text = format!("Error querying plugin: no plugins with prefix or ID {id:?} found");
                return Err(CommandError::not_found(text));
            }
            (None, several) => {
                let table = show::csi_plugin_list(several);
                return Err(CommandError::ambiguous(format!("Prefix matched multiple plugins\n\n{table}")));
            }
        };
        let asked = client.csi().plugin(&plugin.id).await;
        let reply = asked.map_err(|error| CommandError::request("querying plugin", &error))?;
        let length = Length::verbose(self.verbose);
        self.output.print(context.ui, &reply.raw, || {
            show::csi_plugin(&reply.value, context.clock, length, self.short)
        })
    }
}
