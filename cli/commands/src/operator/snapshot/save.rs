//! `operator snapshot save`.

use std::path::PathBuf;

use frontend::format::go_time;
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::json;

use super::fetch::fetch;
use super::keys::{KeyArgs, warn_without_keys};

/// Save a snapshot of the servers' state to a file
///
/// The file holds the whole state, including jobs, nodes, allocations and secrets, so store it securely. The default
/// name is nomad-state-<date>-<seconds>.snap.
///
/// Variables are encrypted with the servers' root keys. With a key from `operator snapshot key`, the root keys are
/// included in encrypted form, so that a restore on new servers brings everything back.
#[derive(clap::Args, Debug)]
pub(crate) struct SaveArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Allow any server to provide the snapshot, even without a leader
    #[arg(long)]
    stale: bool,

    /// Leave root keys out
    #[arg(long)]
    redact: bool,

    #[command(flatten)]
    key: KeyArgs,

    /// Snapshot file to write
    #[arg(value_name = "file")]
    file: Option<PathBuf>,
}

impl SaveArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let keys = self.key.read(self.redact)?;
        let client = context.patient_client(&self.global)?;
        let now = context.clock.now_ns();
        let named = || {
            let day = go_time("20060102", now);
            PathBuf::from(format!("nomad-state-{day}-{}.snap", now / 1_000_000_000))
        };
        let file = self.file.clone().unwrap_or_else(named);
        if self.key.is_at(&file) {
            return Err(CommandError::usage("the snapshot would overwrite its key: name another file"));
        }
        let inspected = fetch(context, &client, self.stale, &keys, &file).await?;

        let result = json!({ "File": file.to_string_lossy(), "Meta": inspected.meta });
        context.ui.report(&format!("State file written to {}", file.display()), &result);
        if !self.redact {
            warn_without_keys(context, &inspected);
        }
        Ok(Exit::OK)
    }
}
