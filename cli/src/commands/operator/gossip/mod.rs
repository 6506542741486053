//! The keys that gossip is sealed with.

mod generate;
mod keyring;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `operator gossip`.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum GossipCommand {
    /// Work with the gossip encryption keys
    #[command(subcommand)]
    Keyring(keyring::KeyringCommand),
}

impl GossipCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            GossipCommand::Keyring(command) => command.run(context).await,
        }
    }
}
