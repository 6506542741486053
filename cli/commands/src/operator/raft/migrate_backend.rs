//! `operator raft migrate-backend`.

use frontend::{CommandResult, Context, Exit};
use serde_json::json;

/// Migrate the Raft log to another backend (nomadctl has only one)
#[derive(clap::Args, Debug)]
pub(crate) struct MigrateBackendArgs {
    /// Data directory of the server
    #[arg(value_name = "data dir")]
    dir: Option<String>,
}

impl MigrateBackendArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let result = json!({ "Migrated": false });
        context.ui.report("There is nothing to migrate: servers have one form of log", &result);
        Ok(Exit::OK)
    }
}
