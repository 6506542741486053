//! `operator raft logs`.

use std::path::{Path, PathBuf};

use frontend::format::ordered_json;
use frontend::{CommandError, CommandResult, Context, Exit};
use serde_json::Value;
use server::OfflineLog;

/// Print the Raft log of a stopped server as JSON, one entry per line
///
/// Reads the directory directly; no server may be running on it. The output includes the secrets in the log.
#[derive(clap::Args, Debug)]
pub(crate) struct LogsArgs {
    /// Print one JSON document with line breaks
    #[arg(long)]
    pretty: bool,

    /// Data directory of an agent
    #[arg(value_name = "dir")]
    dir: PathBuf,
}

impl LogsArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let log = read(&self.dir)?;
        let mut entries = log.entries();
        if self.pretty {
            let all = entries.collect::<Result<Vec<Value>, _>>();
            let all = all.map_err(|error| failed("reading", &self.dir, &error))?;
            context.ui.print_data(&ordered_json(&all.into()));
            return Ok(Exit::OK);
        }
        entries.try_for_each(|entry| {
            let entry = entry.map_err(|error| failed("reading", &self.dir, &error))?;
            context.ui.print_data(&entry.to_string());
            Ok::<(), CommandError>(())
        })?;
        Ok(Exit::OK)
    }
}

/// Reads the log below the data directory of an agent.
pub(super) fn read(dir: &Path) -> Result<OfflineLog, CommandError> {
    OfflineLog::read(dir).map_err(|error| failed("opening", dir, &error))
}

/// Converts a failure to read a directory into a command error.
pub(super) fn failed(doing: &str, dir: &Path, error: &(dyn std::error::Error + 'static)) -> CommandError {
    CommandError::io(format!("Error {doing} the log in {}: {}", dir.display(), wire::with_causes(error)))
}
