//! `monitor export`.

use api::OfAgent;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};

use crate::alloc::copy;

/// Print the log that an agent has written
///
/// The log is read from the host's journal if the agent runs as a systemd unit, or from its log files: see log_file in
/// the agent's configuration.
#[derive(clap::Args, Debug)]
pub(crate) struct ExportArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// ID of the client node to read the log of
    #[arg(long, value_name = "node")]
    node_id: Option<String>,

    /// Name or ID of the server to read the log of, or leader
    #[arg(long, value_name = "server")]
    server_id: Option<String>,

    /// Read the agent's log files
    #[arg(long)]
    on_disk: bool,

    /// Read the journal of this unit, such as nomadctl; its name has to include nomad
    #[arg(long, value_name = "unit", default_value = "")]
    service_name: String,

    /// With -service-name: maximum age of the log lines
    #[arg(long, value_name = "duration", default_value = "72h")]
    logs_since: String,

    /// With -service-name: keep printing new lines
    #[arg(long)]
    follow: bool,
}

impl ExportArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        match (self.on_disk, self.service_name.is_empty()) {
            (false, true) => {
                return Err(CommandError::usage("Error: -service-name or -on-disk must be set"));
            }
            (true, false) => {
                return Err(CommandError::usage("Error: only one of -service-name and -on-disk may be set"));
            }
            _ => {}
        }
        let of = OfAgent { node: self.node_id.clone(), server: self.server_id.clone() };
        let client = context.client(&self.global)?;
        let stream = if self.on_disk {
            client.agent().log_files(&of).await
        } else {
            client.agent().journal(&of, &self.service_name, &self.logs_since, self.follow).await
        };
        let stream = stream.map_err(|error| CommandError::request("exporting logs", &error))?;
        copy(stream, context, None).await?;
        Ok(Exit::OK)
    }
}
