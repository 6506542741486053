//! `connect intention create`.

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::json;

use super::PairArgs;

/// Allow or deny calls from one service to another
///
/// '*' stands for every service of a namespace, and '*/*' for every service of the cluster. The most exact intention
/// decides. Without any, calls are allowed within a namespace and denied between namespaces. Open connections that
/// an intention denies are closed.
#[derive(clap::Args, Debug)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Allow the calls (the default)
    #[arg(long, conflicts_with = "deny")]
    allow: bool,

    /// Deny the calls
    #[arg(long)]
    deny: bool,

    /// Replace an intention with the same source and destination
    #[arg(long)]
    replace: bool,

    /// Note on why the intention exists
    #[arg(long, value_name = "text")]
    description: Option<String>,

    #[command(flatten)]
    pair: PairArgs,
}

impl CreateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let intention = json!({
            "Source": self.pair.source, "Destination": self.pair.destination, "Description": self.description,
            "Action": if self.deny { "deny" } else { "allow" }, "Replace": self.replace,
        });
        let reply = context.client(&self.global)?.intentions().put(intention).await.map_err(|error| {
            let failure = CommandError::request("creating intention", &error);
            if error.status() == Some(409) { failure.hint("Use -replace to change it.") } else { failure }
        })?;

        let stored = &reply.value;
        context.ui.report(
            &format!("Created: {} => {} ({})", stored.source, stored.destination, stored.action),
            &reply.raw,
        );
        Ok(Exit::OK)
    }
}
