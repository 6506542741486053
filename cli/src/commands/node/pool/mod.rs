//! Node pools.

mod apply;
mod delete;
mod info;
mod init;
mod jobs;
mod list;
mod nodes;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `node pool`.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum PoolCommand {
    Apply(apply::ApplyArgs),
    Delete(delete::DeleteArgs),
    Info(info::InfoArgs),
    Init(init::InitArgs),
    Jobs(jobs::JobsArgs),
    List(list::ListArgs),
    Nodes(nodes::NodesArgs),
}

impl PoolCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            PoolCommand::Apply(args) => args.run(context).await,
            PoolCommand::Delete(args) => args.run(context).await,
            PoolCommand::Info(args) => args.run(context).await,
            PoolCommand::Init(args) => args.run(context),
            PoolCommand::Jobs(args) => args.run(context).await,
            PoolCommand::List(args) => args.run(context).await,
            PoolCommand::Nodes(args) => args.run(context).await,
        }
    }
}
