//! `operator client-state`.

use std::path::PathBuf;

use frontend::format::ordered_json;
use frontend::{CommandError, CommandResult, Context, Exit};

/// Print the allocation state of a stopped client as JSON
///
/// Reads the directory directly; no agent may be running on it.
#[derive(clap::Args, Debug)]
pub(crate) struct ClientStateArgs {
    /// Data directory of an agent, or the state directory of its client
    #[arg(value_name = "dir")]
    dir: PathBuf,
}

impl ClientStateArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let below = self.dir.join("client");
        let dir = if below.is_dir() { &below } else { &self.dir };
        let state = context.agent_host.client_state(dir).map_err(|error| CommandError::caused_by(&*error))?;
        context.ui.print_data(&ordered_json(&state));
        Ok(Exit::OK)
    }
}
