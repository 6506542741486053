//! `operator snapshot restore`.

use std::path::PathBuf;

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::json;
use server::archive;

use super::keys::KeyArgs;

/// Restore the state of all servers from a snapshot
///
/// The current state of the servers is lost. Nodes that are not in the snapshot register again; nodes that exist only
/// in the snapshot count as lost if they stay silent. A damaged file is rejected and changes nothing.
///
/// Clients need not be stopped: the allocations of the snapshot's cluster keep running, even while the new servers do not
/// know them yet. After the restore, the ACL tokens in the snapshot are valid again.
#[derive(clap::Args, Debug)]
pub(crate) struct RestoreArgs {
    #[command(flatten)]
    global: GlobalArgs,

    #[command(flatten)]
    key: KeyArgs,

    /// Restore even if the root keys in the file cannot be decrypted; the variables that they encrypt become unreadable
    #[arg(long)]
    without_keys: bool,

    /// Path of the snapshot file
    #[arg(value_name = "file")]
    file: PathBuf,
}

impl RestoreArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let name = self.file.display();
        let keys = self.key.read(self.without_keys)?;
        // A file that no server would take need not be sent.
        let inspected = archive::inspect(&self.file)
            .map_err(|error| CommandError::io(format!("Error restoring {name}: {error}")))?;
        let bytes = std::fs::read(&self.file)
            .map_err(|error| CommandError::io(format!("Error reading {name}: {error}")))?;
        let client = context.patient_client(&self.global)?;
        let asked = client.operator().restore_snapshot(bytes, &keys).await;
        let unreadable = asked.map_err(|error| CommandError::request("restoring snapshot", &error))?;

        let result = json!({ "Meta": inspected.meta, "UnreadableVariables": unreadable });
        context.ui.report("Snapshot Restored", &result);
        match unreadable {
            Some(0) => {}
            Some(unreadable) => context.ui.warn(&format!(
                "Warning: variables that cannot be read: {unreadable}. No server has their root keys. Write them anew with \
                 `{}`, or restore a snapshot that was saved with -key-file. Those that this cluster could read before \
                 keep their newer values",
                context.hints.command("var put")
            )),
            None if inspected.variables() > 0 => context.ui.warn(&format!(
                "Warning: the servers are too old to take root keys from a snapshot: see with `{}` whether \
                 variables can be read",
                context.hints.command("var get")
            )),
            None => {}
        }
        Ok(Exit::OK)
    }
}
