//! The root of the command tree, and the commands about this program itself: its agents, their configuration, its version.
//!
//! All other commands are in the crate `commands`.

#[cfg(unix)]
mod agent;
#[cfg(unix)]
mod config;
#[cfg(unix)]
mod dev;
#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
pub(crate) mod platform;
#[cfg(unix)]
mod runtime;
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
        Dev(platform::DevArgs),
        Agent(Box<platform::AgentArgs>),
        /// Work with configuration files of agents
        #[command(subcommand)]
        Config(platform::ConfigCommand),
        Completion(crate::completion::CompletionArgs),
        Help(crate::manual::HelpArgs),
        Version(version::VersionArgs),
        #[command(flatten)]
        Other(Box<commands::Command>),
    }
}
