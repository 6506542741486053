//! `system gc` and `system reconcile summaries`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::subcommands;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

subcommands! {
    /// The subcommands of `system`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum SystemCommand {
        Gc(GcArgs),
        /// Recompute data that the servers derive from their state
        #[command(subcommand)]
        Reconcile(ReconcileCommand),
    }
}

subcommands! {
    /// The subcommands of `system reconcile`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum ReconcileCommand {
        Summaries(SummariesArgs),
    }
}

/// Run garbage collection now
///
/// Dead jobs, finished evaluations, allocations and deployments, and nodes that are down are removed at once,
/// regardless of their age.
#[derive(clap::Args, Debug)]
pub(super) struct GcArgs {
    #[command(flatten)]
    global: GlobalArgs,
}

impl GcArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        let asked = context.client(&self.global)?.system().collect_garbage().await;
        asked.map_err(|error| CommandError::request("running system garbage-collection", &error))?;
        context.ui.document(&json!({ "Collected": true }));
        Ok(Exit::OK)
    }
}

/// Recompute the summaries of all jobs
#[derive(clap::Args, Debug)]
pub(super) struct SummariesArgs {
    #[command(flatten)]
    global: GlobalArgs,
}

impl SummariesArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        let asked = context.client(&self.global)?.system().reconcile_summaries().await;
        asked.map_err(|error| CommandError::request("running system summary reconciliation", &error))?;
        context.ui.document(&json!({ "Reconciled": true }));
        Ok(Exit::OK)
    }
}
