//! Metadata of running nodes.

mod apply;
mod read;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `node meta`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum MetaCommand {
        Apply(apply::ApplyArgs),
        Read(read::ReadArgs),
    }
}
