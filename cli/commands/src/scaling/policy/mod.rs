//! Scaling policies, which come with the jobs that have them.

mod info;
mod list;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `scaling policy`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum PolicyCommand {
        Info(info::InfoArgs),
        List(list::ListArgs),
    }
}
