//! ACL auth methods.

mod create;
mod delete;
mod info;
mod list;
mod update;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `acl auth-method`.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum AuthMethodCommand {
    Create(create::CreateArgs),
    Delete(delete::DeleteArgs),
    Info(info::InfoArgs),
    List(list::ListArgs),
    Update(update::UpdateArgs),
}

impl AuthMethodCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            AuthMethodCommand::Create(args) => args.run(context).await,
            AuthMethodCommand::Delete(args) => args.run(context).await,
            AuthMethodCommand::Info(args) => args.run(context).await,
            AuthMethodCommand::List(args) => args.run(context).await,
            AuthMethodCommand::Update(args) => args.run(context).await,
        }
    }
}
