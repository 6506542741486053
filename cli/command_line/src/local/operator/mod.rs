//! Tools of operators that read the files of agents, joined with those that only ask a cluster.

mod client_state;
mod raft;
mod snapshot;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `operator`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum OperatorCommand {
        ClientState(client_state::ClientStateArgs),
        /// Work with the Raft peers and log
        #[command(subcommand)]
        Raft(raft::RaftCommand),
        /// Save and restore the state of the servers
        #[command(subcommand)]
        Snapshot(snapshot::SnapshotCommand),
        #[command(flatten)]
        Remote(commands::OperatorCommand),
    }
}
