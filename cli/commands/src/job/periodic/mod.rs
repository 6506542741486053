//! Periodic jobs.

mod force;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `job periodic`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum PeriodicCommand {
        Force(force::ForceArgs),
    }
}
