//! Servers.

mod force_leave;
mod join;
mod members;

pub(super) use force_leave::ForceLeaveArgs;
pub(super) use join::JoinArgs;
pub(super) use members::MembersArgs;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `server`.
#[derive(clap::Subcommand, Debug)]
pub(super) enum ServerCommand {
    Members(MembersArgs),
    Join(JoinArgs),
    ForceLeave(ForceLeaveArgs),
}

impl ServerCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            ServerCommand::Members(args) => args.run(context).await,
            ServerCommand::Join(args) => args.run(context).await,
            ServerCommand::ForceLeave(args) => args.run(context).await,
        }
    }
}
