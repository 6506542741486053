//! Tokens.

mod create;
mod delete;
mod info;
mod list;
mod self_info;
mod update;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `acl token`.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum TokenCommand {
    Create(create::CreateArgs),
    Delete(delete::DeleteArgs),
    Info(info::InfoArgs),
    List(list::ListArgs),
    #[command(name = "self")]
    Own(self_info::SelfArgs),
    Update(update::UpdateArgs),
}

impl TokenCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            TokenCommand::Create(args) => args.run(context).await,
            TokenCommand::Delete(args) => args.run(context).await,
            TokenCommand::Info(args) => args.run(context).await,
            TokenCommand::List(args) => args.run(context).await,
            TokenCommand::Own(args) => args.run(context).await,
            TokenCommand::Update(args) => args.run(context).await,
        }
    }
}
