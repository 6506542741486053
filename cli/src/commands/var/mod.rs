//! Variables.

mod conflict;
mod get;
mod init;
mod input;
mod list;
mod lock;
mod output;
mod purge;
mod put;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `var`.
#[derive(clap::Subcommand, Debug)]
pub(super) enum VarCommand {
    Get(get::GetArgs),
    Init(init::InitArgs),
    List(list::ListArgs),
    Lock(lock::LockArgs),
    Purge(purge::PurgeArgs),
    Put(put::PutArgs),
}

impl VarCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            VarCommand::Get(args) => args.run(context).await,
            VarCommand::Init(args) => args.run(context),
            VarCommand::List(args) => args.run(context).await,
            VarCommand::Lock(args) => args.run(context).await,
            VarCommand::Purge(args) => args.run(context).await,
            VarCommand::Put(args) => args.run(context).await,
        }
    }
}
