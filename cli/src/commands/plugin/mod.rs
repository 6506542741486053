//! Plugins of container storage.

mod status;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `plugin`.
#[derive(clap::Subcommand, Debug)]
pub(super) enum PluginCommand {
    Status(status::StatusArgs),
}

impl PluginCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        let PluginCommand::Status(args) = self;
        args.run(context).await
    }
}
