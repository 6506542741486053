//! `node meta apply`.

use std::collections::BTreeMap;

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};

use super::super::find::node_or_own;

/// Change the metadata of a node while it runs
///
/// The change lasts until it is unset, even across restarts of the agent. Jobs can use the metadata in constraints and
/// as ${meta.<key>}.
#[derive(clap::Args, Debug)]
pub(crate) struct ApplyArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Node ID or ID prefix. Default: the node of the agent that the command connects to
    #[arg(long, value_name = "id")]
    node_id: Option<String>,

    /// Keys to remove, separated by commas
    #[arg(long, value_name = "keys")]
    unset: Option<String>,

    /// Metadata to set, as key=value
    #[arg(value_name = "key=value")]
    pairs: Vec<String>,
}

impl ApplyArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let changes = self.changes()?;
        let client = context.client(&self.global)?;
        let node = node_or_own(&client, self.node_id.as_deref()).await?;
        let response = client.client().apply_metadata(&node, &changes).await;
        let reply =
            response.map_err(|error| CommandError::request("applying dynamic node metadata", &error))?;
        context.ui.document(&reply.raw);
        Ok(Exit::OK)
    }

    fn changes(&self) -> Result<BTreeMap<String, Option<String>>, CommandError> {
        let keys = self.unset.iter().flat_map(|keys| keys.split(',')).map(str::trim);
        let mut changes: BTreeMap<String, Option<String>> =
            keys.filter(|key| !key.is_empty()).map(|key| (key.to_owned(), None)).collect();
        for pair in &self.pairs {
            let Some((key, value)) = pair.split_once('=').filter(|(key, _)| !key.is_empty()) else {
                return Err(CommandError::usage(format!("{pair:?} is not of the form key=value")));
            };
            changes.insert(key.to_owned(), Some(value.to_owned()));
        }
        if changes.is_empty() {
            return Err(CommandError::usage("Must specify metadata as key=value, or keys with -unset"));
        }
        Ok(changes)
    }
}
