//! Roles.

mod create;
mod delete;
mod info;
mod list;
mod update;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `acl role`.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum RoleCommand {
    Create(create::CreateArgs),
    Delete(delete::DeleteArgs),
    Info(info::InfoArgs),
    List(list::ListArgs),
    Update(update::UpdateArgs),
}

impl RoleCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            RoleCommand::Create(args) => args.run(context).await,
            RoleCommand::Delete(args) => args.run(context).await,
            RoleCommand::Info(args) => args.run(context).await,
            RoleCommand::List(args) => args.run(context).await,
            RoleCommand::Update(args) => args.run(context).await,
        }
    }
}
