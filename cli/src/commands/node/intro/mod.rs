//! Introductions of new clients.

mod create;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `node intro`.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum IntroCommand {
    Create(create::CreateArgs),
}

impl IntroCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            IntroCommand::Create(args) => args.run(context).await,
        }
    }
}
