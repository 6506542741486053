//! Scaling policies.

mod policy;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `scaling`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum ScalingCommand {
        /// Work with scaling policies
        #[command(subcommand)]
        Policy(policy::PolicyCommand),
    }
}
