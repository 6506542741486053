//! The service mesh.

mod intention;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `connect`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum ConnectCommand {
        /// Say which services may call which
        #[command(subcommand)]
        Intention(intention::IntentionCommand),
    }
}
