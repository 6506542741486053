//! Consensus.

mod info;
mod list_peers;
mod log;
mod migrate_backend;
mod recover;
mod remove_peer;
mod state;
mod transfer_leadership;

use crate::CommandResult;
use crate::context::Context;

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

impl RaftCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            RaftCommand::Info(args) => args.run(context),
            RaftCommand::Logs(args) => args.run(context),
            RaftCommand::MigrateBackend(args) => args.run(context),
            RaftCommand::State(args) => args.run(context),
            RaftCommand::ListPeers(args) => args.run(context).await,
            RaftCommand::Recover(args) => args.run(context).await,
            RaftCommand::RemovePeer(args) => args.run(context).await,
            RaftCommand::TransferLeadership(args) => args.run(context).await,
        }
    }
}
