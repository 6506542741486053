//! `monitor`.

use api::{MonitorQuery, OfAgent};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};

use super::export::ExportArgs;
use crate::alloc::copy_with;

/// Follow the log of an agent
///
/// Streams new log lines at the chosen level, without affecting the agent's log files. To print those, use `monitor
/// export`.
#[derive(clap::Args, Debug)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct MonitorArgs {
    #[command(subcommand)]
    command: Option<MonitorCommand>,

    #[command(flatten)]
    global: GlobalArgs,

    /// Level of the log: trace, debug, info, warn or error
    #[arg(long, value_name = "level", default_value = "info")]
    log_level: String,

    /// Include the source location in each log line
    #[arg(long)]
    log_include_location: bool,

    /// ID of the client node to follow
    #[arg(long, value_name = "node")]
    node_id: Option<String>,

    /// Name or ID of the server to follow, or leader
    #[arg(long, value_name = "server")]
    server_id: Option<String>,

    /// Print lines as JSON
    #[arg(long)]
    json: bool,
}

/// The subcommands of `monitor`.
#[derive(clap::Subcommand, Debug)]
enum MonitorCommand {
    Export(ExportArgs),
}

impl MonitorArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        if let Some(MonitorCommand::Export(args)) = &self.command {
            return args.run(context).await;
        }
        let client = context.client(&self.global)?;
        let wanted = MonitorQuery {
            of: OfAgent { node: self.node_id.clone(), server: self.server_id.clone() },
            level: self.log_level.clone(),
            json: self.json,
            place: self.log_include_location,
        };
        let stream = client.agent().monitor(&wanted).await;
        let stream = stream.map_err(|error| CommandError::request("starting monitor", &error))?;
        copy_with(stream, context, None, |bytes| context.ui.raw_out(bytes)).await?;
        Ok(Exit::OK)
    }
}
