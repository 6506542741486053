//! `operator root keyring list`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};

/// List the root keys
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let response = client.operator().root_keys().await;
        let keys = response.map_err(|error| CommandError::request("listing root keys", &error))?;
        context.ui.report(&super::table(context, &keys.value, Length::verbose(self.verbose)), &keys.raw);
        Ok(Exit::OK)
    }
}
