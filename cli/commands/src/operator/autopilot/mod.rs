//! The autopilot: how the servers look after their own group.

mod get_config;
mod health;
mod set_config;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `operator autopilot`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum AutopilotCommand {
        GetConfig(get_config::GetConfigArgs),
        SetConfig(set_config::SetConfigArgs),
        Health(health::HealthArgs),
    }
}
