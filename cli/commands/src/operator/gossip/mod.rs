//! The keys that gossip is sealed with.

mod generate;
mod keyring;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `operator gossip`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum GossipCommand {
        /// Work with the gossip encryption keys
        #[command(subcommand)]
        Keyring(keyring::KeyringCommand),
    }
}
