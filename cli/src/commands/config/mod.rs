//! `config …`

mod validate;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `config`.
#[derive(clap::Subcommand, Debug)]
pub(super) enum ConfigCommand {
    Validate(validate::ValidateArgs),
}

impl ConfigCommand {
    pub(crate) fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            ConfigCommand::Validate(args) => args.run(context),
        }
    }
}
