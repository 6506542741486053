//! `config …`

mod validate;

use crate::commands::subcommands::subcommands;

subcommands! {
    /// The subcommands of `config`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum ConfigCommand {
        Validate(validate::ValidateArgs),
    }
}
