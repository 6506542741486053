//! `operator snapshot inspect`.

use std::path::PathBuf;

use frontend::format::ordered_json;
use frontend::{CommandError, CommandResult, Context, Exit};
use serde_json::json;
use server::archive;

use super::contents::snapshot_contents;

/// Show a summary of a snapshot
///
/// No server is needed. Every byte of the file is checked.
#[derive(clap::Args, Debug)]
pub(crate) struct InspectArgs {
    /// Print the summary as JSON
    #[arg(long)]
    json: bool,

    /// Path of the snapshot file
    #[arg(value_name = "file")]
    file: PathBuf,
}

impl InspectArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let inspected = archive::inspect(&self.file).map_err(|error| {
            CommandError::io(format!("Error inspecting {}: {error}", self.file.display()))
        })?;
        if !self.json {
            context.ui.print(&snapshot_contents(&inspected));
            return Ok(Exit::OK);
        }
        let stats: Vec<_> = inspected
            .census
            .iter()
            .map(|count| json!({ "Name": count.kind, "Sum": count.bytes, "Count": count.rows }))
            .collect();
        let total: u64 = inspected.census.iter().map(|count| count.bytes).sum();
        context.ui.print_data(&ordered_json(&json!({
            "Meta": inspected.meta, "Stats": stats, "TotalSize": total,
        })));
        Ok(Exit::OK)
    }
}
