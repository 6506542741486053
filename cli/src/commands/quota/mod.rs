//! Quotas.

mod apply;
mod delete;
mod init;
mod inspect;
mod list;
mod status;
mod usage;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `quota`.
#[derive(clap::Subcommand, Debug)]
pub(super) enum QuotaCommand {
    Apply(apply::ApplyArgs),
    Delete(delete::DeleteArgs),
    Init(init::InitArgs),
    Inspect(inspect::InspectArgs),
    List(list::ListArgs),
    Status(status::StatusArgs),
}

impl QuotaCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            QuotaCommand::Apply(args) => args.run(context).await,
            QuotaCommand::Delete(args) => args.run(context).await,
            QuotaCommand::Init(args) => args.run(context),
            QuotaCommand::Inspect(args) => args.run(context).await,
            QuotaCommand::List(args) => args.run(context).await,
            QuotaCommand::Status(args) => args.run(context).await,
        }
    }
}
