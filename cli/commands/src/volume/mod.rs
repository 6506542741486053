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

use frontend::subcommands;

subcommands! {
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
}
