//! The program where agents run: their commands, helper processes and files.

use std::env::args_os;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use agent_config::{AgentConfig, ConfigError, addresses};
use frontend::agent_host::{AgentHost, ConnectionSetup, HostError, ServerSetup};
use frontend::{CommandError, Ui};
use os::process::run_main;
use os::{Outcome, supervisor};
use serde_json::Value;

pub(super) use super::agent::AgentArgs;
pub(super) use super::config::ConfigCommand;
pub(super) use super::dev::DevArgs;
pub(crate) use super::dev::VERBS as DEV_VERBS;

/// The helpers that use the system's allocator.
pub(crate) const SMALL_HELPERS: &[&str] = &[
    executor::SUBCOMMAND,
    mesh::SUBCOMMAND,
    resolver::SUBCOMMAND,
    render::SUBCOMMAND,
    agent::job_parser::SUBCOMMAND,
];

/// Runs the helper process that the first argument names, if it names one.
#[must_use]
pub fn run_helper() -> Option<ExitCode> {
    Some(match args_os().nth(1)?.to_str()? {
        executor::SUBCOMMAND => run_main(|| executor::main(args_os())),
        artifact::SUBCOMMAND => run_main(artifact::main),
        render::SUBCOMMAND => run_main(render::main),
        mesh::SUBCOMMAND => mesh::main(),
        resolver::SUBCOMMAND => resolver::main(),
        agent::job_parser::SUBCOMMAND => agent::job_parser::main(),
        supervisor::SUBCOMMAND => {
            let outcome = supervisor::main()
                .inspect_err(|error| Ui::standard().warn(&format!("Error starting {error}")));
            ExitCode::from(outcome.unwrap_or(Outcome::Failed) as u8)
        }
        _ => return None,
    })
}

/// Returns none: every command runs here.
pub(crate) const fn refusal(_command: &[&str]) -> Option<CommandError> {
    None
}

#[derive(Debug)]
pub(crate) struct ThisHost;

impl AgentHost for ThisHost {
    fn server(&self, config: &[PathBuf]) -> Result<ServerSetup, HostError> {
        let config = load(config)?;
        Ok(ServerSetup {
            raft_dir: config.raft_dir()?,
            credentials: config.credentials().map_err(HostError::from),
        })
    }

    fn connection(&self, config: &[PathBuf]) -> Result<Option<ConnectionSetup>, HostError> {
        let mut config = load(config)?;
        if config.files.is_empty() {
            return Ok(None);
        }
        config.settle_address();

        let credentials = config.first_credentials().map_err(HostError::from);
        let bound = addresses::bind(&config, "rpc", config.ports.rpc).ok().filter(|_| config.server.enabled);
        Ok(Some(ConnectionSetup {
            ip: addresses::bind_on_host(&config, "rpc", 0)?[0].ip(),
            carrier: config.rpc_transport,
            credentials: credentials
                .map(|(own, start)| start.is_none_or(|start| start.is_complete()).then_some(own)),
            servers: [config.to_join(), config.client.all_servers()].concat(),
            advertised: bound.and_then(|bound| addresses::advertise(&config, "rpc", bound[0]).ok()),
            socket: config.data_dir.as_ref().map(|dir| dir.join("http.sock")),
        }))
    }

    fn client_state(&self, dir: &Path) -> Result<Value, HostError> {
        Ok(client::kept_state(dir)?)
    }

    fn addresses(&self) -> Vec<IpAddr> {
        agent_config::host_addresses()
    }
}

fn load(paths: &[PathBuf]) -> Result<AgentConfig, ConfigError> {
    let mut config = AgentConfig::default();
    agent_config::load(paths, &mut config)?;
    Ok(config)
}
