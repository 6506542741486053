//! Policies.

mod apply;
mod delete;
mod info;
mod list;
mod self_info;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `acl policy`.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum PolicyCommand {
    Apply(apply::ApplyArgs),
    Delete(delete::DeleteArgs),
    Info(info::InfoArgs),
    List(list::ListArgs),
    #[command(name = "self")]
    Own(self_info::SelfArgs),
}

impl PolicyCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            PolicyCommand::Apply(args) => args.run(context).await,
            PolicyCommand::Delete(args) => args.run(context).await,
            PolicyCommand::Info(args) => args.run(context).await,
            PolicyCommand::List(args) => args.run(context).await,
            PolicyCommand::Own(args) => args.run(context).await,
        }
    }
}
