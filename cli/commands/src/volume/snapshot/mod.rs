//! Snapshots of volumes of CSI plugins.

mod create;
mod delete;
mod list;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `volume snapshot`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum SnapshotCommand {
        Create(create::CreateArgs),
        Delete(delete::DeleteArgs),
        List(list::ListArgs),
    }
}
