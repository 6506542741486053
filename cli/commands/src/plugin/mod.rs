//! Plugins of container storage.

mod status;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `plugin`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum PluginCommand {
        Status(status::StatusArgs),
    }
}
