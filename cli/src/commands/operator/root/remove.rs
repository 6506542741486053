//! `operator root keyring remove`.

use crate::context::Context;
use crate::global::GlobalArgs;
use crate::{CommandError, CommandResult, Exit};

/// Remove a root key
///
/// The active key cannot be forgotten, nor one that sealed a variable or signs identities of running allocations.
#[derive(clap::Args, Debug)]
pub(crate) struct RemoveArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Forget the key even if something needs it; what it sealed is lost
    #[arg(long)]
    force: bool,

    /// Whole id of the key, as 'list -verbose' shows it
    #[arg(value_name = "key")]
    id: String,
}

impl RemoveArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.operator().remove_root_key(&self.id, self.force).await;
        asked.map_err(|error| CommandError::request("removing root key", &error))?;
        context.ui.print(&format!("Removed encryption key {}", self.id));
        Ok(Exit::OK)
    }
}
