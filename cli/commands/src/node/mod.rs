//! Nodes.

mod config;
mod drain;
mod eligibility;
mod find;
mod identity;
mod intro;
mod meta;
mod pool;
mod status;
mod stop_foreign;

pub(super) use config::ConfigArgs;
pub(super) use drain::DrainArgs;
pub(super) use find::find_node;
pub(super) use status::StatusArgs;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `node`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum NodeCommand {
        Config(ConfigArgs),
        Drain(DrainArgs),
        Eligibility(eligibility::EligibilityArgs),
        /// Work with node identities
        #[command(subcommand)]
        Identity(identity::IdentityCommand),
        /// Work with introduction tokens for new clients
        #[command(subcommand)]
        Intro(intro::IntroCommand),
        /// Work with node metadata
        #[command(subcommand)]
        Meta(meta::MetaCommand),
        /// Work with node pools
        #[command(subcommand)]
        Pool(pool::PoolCommand),
        Status(StatusArgs),
        StopForeign(stop_foreign::StopForeignArgs),
    }
}
