//! Evaluations.

mod delete;
mod list;
mod status;

pub(super) use status::StatusArgs;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `eval`.
#[derive(clap::Subcommand, Debug)]
pub(super) enum EvalCommand {
    Delete(delete::DeleteArgs),
    List(list::ListArgs),
    Status(StatusArgs),
}

impl EvalCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            EvalCommand::Delete(args) => args.run(context).await,
            EvalCommand::List(args) => args.run(context).await,
            EvalCommand::Status(args) => args.run(context).await,
        }
    }
}
