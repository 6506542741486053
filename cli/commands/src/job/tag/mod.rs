//! Names of versions.

mod apply;
mod unset;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `job tag`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum TagCommand {
        Apply(apply::ApplyArgs),
        Unset(unset::UnsetArgs),
    }
}
