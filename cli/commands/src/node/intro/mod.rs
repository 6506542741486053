//! Introductions of new clients.

mod create;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `node intro`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum IntroCommand {
        Create(create::CreateArgs),
    }
}
