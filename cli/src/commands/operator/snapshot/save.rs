//! `operator snapshot save`.

use std::path::PathBuf;

use super::fetch::fetch;
use super::keys::{KeyArgs, warn_without_keys};
use crate::context::Context;
use crate::format::go_time;
use crate::global::GlobalArgs;
use crate::{CommandResult, Exit};

/// Save a snapshot of the servers' state to a file
///
/// The file holds jobs, nodes, allocations and everything else that the servers know, secrets among it: keep it as you
/// keep them. Without a name it is called nomad-state-<date>-<seconds>.snap.
///
/// Variables are sealed with the servers' root keys. With a key, which `operator snapshot key` makes, these are in the file
/// too, sealed with it, and a restore on new servers brings everything back.
#[derive(clap::Args, Debug)]
pub(crate) struct SaveArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Let the asked server give its own state, also without a leader
    #[arg(long)]
    stale: bool,

    /// Leave root keys out
    #[arg(long)]
    redact: bool,

    #[command(flatten)]
    key: KeyArgs,

    /// Where to save it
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
        let inspected = fetch(&client, self.stale, &keys, &file).await?;
        context.ui.print(&format!("State file written to {}", file.display()));
        if !self.redact {
            warn_without_keys(context, &inspected);
        }
        Ok(Exit::OK)
    }
}
