//! Consensus.

mod info;
mod list_peers;
mod log;
mod migrate_backend;
mod recover;
mod remove_peer;
mod state;
mod transfer_leadership;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `operator raft`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum RaftCommand {
        Info(info::InfoArgs),
        ListPeers(list_peers::ListPeersArgs),
        Logs(log::LogsArgs),
        #[command(hide = true)]
        MigrateBackend(migrate_backend::MigrateBackendArgs),
        Recover(recover::RecoverArgs),
        RemovePeer(remove_peer::RemovePeerArgs),
        State(state::StateArgs),
        TransferLeadership(transfer_leadership::TransferLeadershipArgs),
    }
}
