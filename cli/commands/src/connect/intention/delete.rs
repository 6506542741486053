//! `connect intention delete`.

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::json;

use super::PairArgs;

/// Delete an intention
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    pair: PairArgs,
}

impl DeleteArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let PairArgs { source, destination } = &self.pair;
        let deleted = context.client(&self.global)?.intentions().delete(source, destination).await;
        deleted.map_err(|error| CommandError::request("deleting intention", &error))?;

        let result = json!({ "Source": source, "Destination": destination, "Deleted": true });
        context.ui.report(&format!("Deleted: {source} => {destination}"), &result);
        Ok(Exit::OK)
    }
}
