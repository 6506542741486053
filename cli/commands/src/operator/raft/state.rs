//! `operator raft state`.

use std::path::PathBuf;

use frontend::format::ordered_json;
use frontend::{CommandResult, Context, Exit};
use http_api::views;

use super::log::{failed, read};

/// Replay the Raft log of a stopped server and print the state as JSON
///
/// Reads the directory directly; no server may be running on it. Token secrets and variable items are left out.
#[derive(clap::Args, Debug)]
pub(crate) struct StateArgs {
    /// Index of the last entry to replay. Default: the last committed entry
    #[arg(long, value_name = "index")]
    last_index: Option<u64>,

    /// Data directory of an agent
    #[arg(value_name = "dir")]
    dir: PathBuf,
}

impl StateArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let state = read(&self.dir)?.state(self.last_index);
        let state = state.map_err(|error| failed("reading", &self.dir, &error))?;
        context.ui.print_data(&ordered_json(&views::whole(&state, None)));
        Ok(Exit::OK)
    }
}
