//! The program on Windows, where whatever needs an agent points to WSL2.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use frontend::agent_host::{AgentHost, ConnectionSetup, HostError, ServerSetup};
use frontend::{CommandError, CommandResult, Context, ErrorKind, subcommands};
use serde_json::Value;

const NO_AGENTS: &str =
    "agents do not run on Windows: use the Linux program in WSL2 ('nomadctl help platforms')";

pub(crate) const SMALL_HELPERS: &[&str] = &[];
pub(crate) const DEV_VERBS: [&str; 0] = [];

pub(super) type AgentArgs = UnavailableArgs;
pub(super) type DevArgs = UnavailableArgs;

subcommands! {
    /// The subcommands of `config`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum ConfigCommand {
        Validate(UnavailableArgs),
    }
}

/// Not on Windows: use the Linux program in WSL2
#[derive(clap::Args, Debug)]
pub(super) struct UnavailableArgs {}

impl UnavailableArgs {
    pub(super) fn run(&self, _context: &Context<'_>) -> CommandResult {
        Err(unavailable())
    }
}

/// Returns none, since there are no helper processes.
#[must_use]
pub const fn run_helper() -> Option<ExitCode> {
    None
}

/// Returns the error for a command that does not run here, whatever its flags are.
pub(crate) fn refusal(command: &[&str]) -> Option<CommandError> {
    matches!(command, ["agent" | "config" | "dev", ..]).then(unavailable)
}

fn unavailable() -> CommandError {
    CommandError::because(NO_AGENTS).of_kind(ErrorKind::Unsupported)
}

#[derive(Debug)]
pub(crate) struct ThisHost;

impl AgentHost for ThisHost {
    fn server(&self, _config: &[PathBuf]) -> Result<ServerSetup, HostError> {
        Err(NO_AGENTS.into())
    }

    fn connection(&self, config: &[PathBuf]) -> Result<Option<ConnectionSetup>, HostError> {
        if config.is_empty() { Ok(None) } else { Err(NO_AGENTS.into()) }
    }

    fn client_state(&self, _dir: &Path) -> Result<Value, HostError> {
        Err(NO_AGENTS.into())
    }

    fn addresses(&self) -> Vec<IpAddr> {
        Vec::new()
    }
}
