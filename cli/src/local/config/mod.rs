//! `config …`

mod validate;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `config`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum ConfigCommand {
        Validate(validate::ValidateArgs),
    }
}
