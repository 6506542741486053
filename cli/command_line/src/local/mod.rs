//! The root of the command tree, and the commands that use the code of an agent: on its files, on snapshots, or on the
//! documents of another cluster. A noun is here with all its verbs, even if some only ask a cluster; the other nouns are in the
//! crate `commands`.

mod import;
mod operator;
mod version;
mod what_if;

use clap::{Parser, Subcommand};
use commands::{AgentArgs, Agents, DevArgs};
use frontend::{CommandResult, Context, subcommands};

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
    Dev(DevArgs),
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
