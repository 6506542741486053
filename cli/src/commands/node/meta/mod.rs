//! Metadata of running nodes.

mod apply;
mod read;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `node meta`.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum MetaCommand {
    Apply(apply::ApplyArgs),
    Read(read::ReadArgs),
}

impl MetaCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            MetaCommand::Apply(args) => args.run(context).await,
            MetaCommand::Read(args) => args.run(context).await,
        }
    }
}
