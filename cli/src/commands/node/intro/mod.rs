//! Introductions of new clients.

mod create;

use crate::commands::subcommands::subcommands;

subcommands! {
    /// The subcommands of `node intro`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum IntroCommand {
        Create(create::CreateArgs),
    }
}
