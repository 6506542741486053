//! The root of the command tree, and the commands that use the code of an agent: on its configuration and files, on snapshots, or on the
//! documents of another cluster. A noun is here with all its verbs, even if some only ask a cluster; the other nouns are in the
//! crate `commands`.

mod agent;
mod agent_consul;
mod agent_vault;
mod dev;
mod ignored_flags;
mod import;
mod operator;
mod version;
mod what_if;

use clap::{Parser, Subcommand};
use dev_control::DevOptions;
use frontend::{CommandResult, Context, subcommands};

pub use self::agent::AgentArgs;

/// The commands that run agents. The program implements them, so that this crate is compiled beside `agent` and not after it.
pub trait Agents {
    /// Runs an agent until a signal ends it.
    fn agent(&self, args: &AgentArgs, context: &Context<'_>) -> CommandResult;

    /// Runs a dev cluster, and the job files in it, until the user ends it.
    fn dev(&self, options: DevOptions, jobs: &[String], context: &Context<'_>) -> CommandResult;
}

/// The program.
#[derive(Parser, Debug)]
#[command(name = "nomadctl", disable_help_flag = true, disable_help_subcommand = true)]
pub(crate) struct Cli {
    #[command(subcommand)]
    command: Command,
}

/// The top-level commands.
#[derive(Subcommand, Debug)]
#[command(defer = true)]
enum Command {
    Dev(dev::DevArgs),
    Agent(Box<AgentArgs>),
    #[command(flatten)]
    Other(Box<OtherCommand>),
}

subcommands! {
    /// The top-level commands that run no agent.
    #[derive(Subcommand, Debug)]
    enum OtherCommand {
        #[command(flatten)]
        Remote(commands::Command),
        Import(Box<import::ImportArgs>),
        /// Tools for cluster operators
        #[command(subcommand)]
        Operator(operator::OperatorCommand),
        Version(version::VersionArgs),
        /// Simulate a change to the cluster without making it
        #[command(subcommand)]
        Whatif(what_if::WhatIfCommand),
    }
}

/// Runs a command.
pub(crate) fn dispatch(cli: Cli, context: &Context<'_>, agents: &dyn Agents) -> CommandResult {
    match cli.command {
        Command::Dev(args) => args.run(context, agents),
        Command::Agent(args) => agents.agent(&args, context),
        Command::Other(command) => command.run(context),
    }
}
