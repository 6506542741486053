//! `operator snapshot redact`.

use std::path::PathBuf;

use frontend::{CommandError, CommandResult, Context, Exit};
use serde_json::json;
use server::archive;

/// Remove the root keys from a snapshot
///
/// The file is verified, and rewritten if it contains root keys.
#[derive(clap::Args, Debug)]
pub(crate) struct RedactArgs {
    /// Path of the snapshot file
    #[arg(value_name = "file")]
    file: PathBuf,
}

impl RedactArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        archive::redact(&self.file)
            .map_err(|error| CommandError::io(format!("Error reading {}: {error}", self.file.display())))?;

        let result = json!({ "File": self.file.to_string_lossy(), "Redacted": true });
        context.ui.report("Snapshot redacted: it holds no root keys", &result);
        Ok(Exit::OK)
    }
}
