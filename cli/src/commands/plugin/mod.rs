//! Plugins of container storage.

mod status;

use crate::commands::subcommands::subcommands;

subcommands! {
    /// The subcommands of `plugin`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum PluginCommand {
        Status(status::StatusArgs),
    }
}
