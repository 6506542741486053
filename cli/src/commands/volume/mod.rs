//! Volumes of hosts and of CSI plugins.

mod claim;
mod create;
mod csi_file;
mod delete;
mod deregister;
mod detach;
mod file;
mod find;
mod init;
mod secrets;
mod snapshot;
mod status;

pub(super) use file::bytes;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `volume`.
#[derive(clap::Subcommand, Debug)]
pub(super) enum VolumeCommand {
    /// Work with the volume claims of task groups
    #[command(subcommand)]
    Claim(claim::ClaimCommand),
    Create(create::CreateArgs),
    Delete(delete::DeleteArgs),
    Deregister(deregister::DeregisterArgs),
    Detach(detach::DetachArgs),
    Init(init::InitArgs),
    Register(create::RegisterArgs),
    /// Work with snapshots of CSI volumes
    #[command(subcommand)]
    Snapshot(snapshot::SnapshotCommand),
    Status(status::StatusArgs),
}

impl VolumeCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            VolumeCommand::Claim(command) => command.run(context).await,
            VolumeCommand::Create(args) => args.run(context).await,
            VolumeCommand::Delete(args) => args.run(context).await,
            VolumeCommand::Deregister(args) => args.run(context).await,
            VolumeCommand::Detach(args) => args.run(context).await,
            VolumeCommand::Init(args) => args.run(context),
            VolumeCommand::Register(args) => args.run(context).await,
            VolumeCommand::Snapshot(command) => command.run(context).await,
            VolumeCommand::Status(args) => args.run(context).await,
        }
    }
}
