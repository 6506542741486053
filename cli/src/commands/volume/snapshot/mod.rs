//! Snapshots of volumes of CSI plugins.

mod create;
mod delete;
mod list;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `volume snapshot`.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum SnapshotCommand {
    Create(create::CreateArgs),
    Delete(delete::DeleteArgs),
    List(list::ListArgs),
}

impl SnapshotCommand {
    pub(super) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            SnapshotCommand::Create(args) => args.run(context).await,
            SnapshotCommand::Delete(args) => args.run(context).await,
            SnapshotCommand::List(args) => args.run(context).await,
        }
    }
}
