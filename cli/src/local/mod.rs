//! The root of the command tree, and the commands that run an agent or use its code: on its files, on snapshots, or on the
//! documents of another cluster. A noun is here with all its verbs, even if some only ask a cluster; the other nouns are in the
//! crate `commands`.

mod agent;
mod agent_consul;
mod agent_vault;
mod config;
mod dev;
mod ignored_flags;
mod import;
mod operator;
mod runtime;
mod tls;
mod version;
mod what_if;

use clap::{Parser, Subcommand};
use frontend::{CommandResult, Context, subcommands};

/// The program.
#[derive(Parser, Debug)]
#[command(name = "nomadctl", disable_help_flag = true, disable_help_subcommand = true)]
pub(crate) struct Cli {
    #[command(subcommand)]
    command: Command,
}

subcommands! {
    /// The top-level commands.
    #[derive(Subcommand, Debug)]
    enum Command {
        Dev(dev::DevArgs),
        Agent(Box<agent::AgentArgs>),
        #[command(flatten)]
        Remote(commands::Command),
        /// Work with configuration files of agents
        #[command(subcommand)]
        Config(config::ConfigCommand),
        Import(Box<import::ImportArgs>),
        /// Tools for cluster operators
        #[command(subcommand)]
        Operator(operator::OperatorCommand),
        /// Create and inspect TLS certificates
        #[command(subcommand)]
        Tls(tls::TlsCommand),
        Version(version::VersionArgs),
        /// Simulate a change to the cluster without making it
        #[command(subcommand)]
        Whatif(what_if::WhatIfCommand),
    }
}

/// Runs a command.
pub(crate) fn dispatch(cli: Cli, context: &Context<'_>) -> CommandResult {
    cli.command.run(context)
}
