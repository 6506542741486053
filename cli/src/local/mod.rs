//! The root of the command tree, and the commands about this program itself: its agents, their configuration, its version.
//!
//! All other commands are in the crate `commands`.

mod agent;
mod config;
pub(crate) mod dev;
mod version;

use clap::{Parser, Subcommand};
use frontend::{CommandResult, Context, subcommands};

/// The program.
#[derive(Parser, Debug)]
#[command(name = "nomadctl", disable_help_flag = true, disable_help_subcommand = true)]
pub(crate) struct Cli {
    #[command(subcommand)]
    command: Command,
}

impl Cli {
    pub(crate) fn run(self, context: &Context<'_>) -> CommandResult {
        self.command.run(context)
    }
}

subcommands! {
    /// The top-level commands.
    #[derive(Subcommand, Debug)]
    enum Command {
        Dev(dev::DevArgs),
        Agent(Box<agent::AgentArgs>),
        /// Work with configuration files of agents
        #[command(subcommand)]
        Config(config::ConfigCommand),
        Completion(crate::completion::CompletionArgs),
        Version(version::VersionArgs),
        #[command(flatten)]
        Other(Box<commands::Command>),
    }
}
