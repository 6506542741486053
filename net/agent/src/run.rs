//! An agent as a process of its own: configuration in, until a signal ends it.

use std::path::{Path, PathBuf};

use agent_config::client_settings::client_config;
use agent_config::{AgentConfig, Openness, PortsSection, addresses};
use client::ShutdownMode;
use futures::future::LocalBoxFuture;
use http_api::listen::{TlsFiles, tls_config};
use model::JobKind;
use server::WorkerSettings;
use trust::CertificateError;

use crate::assemble::{Agent, Parts, ServerParts};
use crate::discovery::JoinCommands;
use crate::error::AgentError;
use crate::host::directories::{make_dir, make_passable_dir, make_temporary_dir};
use crate::host::names::host_name;
use crate::host::signals::{Hangups, StopSignal, stop_requested};
use crate::host::{HostError, notify, ports, task_unit};
use crate::reload::Reload;
use crate::shutdown;

/// The absence that a stopping agent announces: enough time for a restart or an upgrade.
const BACK_IN: std::time::Duration = std::time::Duration::from_secs(60);

/// The report of an agent that has started.
#[derive(Debug, Clone)]
pub struct AgentReport {
    /// Its name.
    pub name: String,
    /// Address of its HTTP API.
    pub http_address: String,
    /// Address for other agents.
    pub rpc_address: String,
    /// Id of its node, if it is a client.
    pub node_id: Option<String>,
    /// The range of hosts that can join it, if it has no `tls` block.
    pub open: Option<Openness>,
    /// Whether anybody may speak to it.
    pub insecure: bool,
    /// Whether its HTTP API obeys other hosts without credentials.
    pub has_open_api: bool,
}

/// Runs an agent until a signal ends it; `started` is told once it runs.
///
/// # Errors
/// The configuration is wrong, a port or directory is taken, or the server stopped for good.
pub fn run_agent(
    config: AgentConfig,
    reload: Reload,
    started: &dyn Fn(&AgentReport),
) -> LocalBoxFuture<'_, Result<StopSignal, AgentError>> {
    Box::pin(run(config, reload, started))
}

async fn run(
    mut config: AgentConfig,
    reload: Reload,
    started: &dyn Fn(&AgentReport),
) -> Result<StopSignal, AgentError> {
    // Before the start, which can take long: a renewal of certificates must not end a starting agent.
    let hangups = Hangups::catch();
    config.check()?;
    if config.name.is_empty() {
        config.name = host_name();
    }
    let open = config.openness();
    config.settle_address();
    notify::patiently(add_discovered_servers(&mut config)).await;
    let agent = notify::patiently(start(&config, reload.clone())).await?;
    started(&AgentReport {
        name: agent.name.clone(),
        http_address: agent.http_address.clone(),
        rpc_address: agent.rpc_address.clone(),
        node_id: agent.client.as_ref().map(|client| client.node_id().to_string()),
        open,
        insecure: config.tls.insecure,
        has_open_api: config.has_open_api(),
    });
    notify::tell("READY=1");
    let server = agent.server.clone();
    let fatal = async {
        match &server {
            Some(server) => server.fatal().await,
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        () = reload_on_hangup(hangups, &reload, &config) => unreachable!("it waits for signals for ever"),
        signal = stop_requested() => {
            let leave = match signal {
                StopSignal::Interrupt => config.leave_on_interrupt,
                StopSignal::Terminate => config.leave_on_terminate,
            };
            tracing::info!("this agent stops, as a signal has told it to");
            notify::tell("STOPPING=1");
            notify::patiently(stop(agent, &config, leave)).await;
            Ok(signal)
        }
        reason = shutdown::in_vain(&agent, &config) => {
            agent.stop(ShutdownMode::Detach { back_in: BACK_IN }).await;
            Err(AgentError::NobodyAnswers(reason))
        }
        reason = fatal => {
            agent.stop(ShutdownMode::Detach { back_in: BACK_IN }).await;
            Err(match reason {
                raft::FatalError::GivenUp { by } => AgentError::GivenUp {
                    by: by.to_string(),
                    dir: config.server_dir(config.data_dir.as_deref().unwrap_or(Path::new(""))),
                },
                other => AgentError::Fatal(other),
            })
        }
    }
}

/// Runs a server's `exec=` commands before it starts: a new one that is given no addresses may found a cluster of its own,
/// or follow any other server that calls it.
async fn add_discovered_servers(config: &mut AgentConfig) {
    if config.server.enabled
        && let Some(mut commands) = JoinCommands::new(config)
    {
        config.server.join.discovered = commands.servers().await;
    }
}

/// Ends an agent that was told to stop; one that leaves is emptied before, if the configuration wants that.
async fn stop(agent: Agent, config: &AgentConfig, leave: bool) {
    if leave {
        shutdown::drain(&agent, config.client.drain_on_shutdown).await;
    }
    if let Some(client) = &agent.client
        && task_unit::is_host_stopping().await
    {
        tracing::info!("the host shuts down, so its tasks are stopped");
        client.halt().await;
    }
    // Tasks that were not moved go on: the next agent takes them over.
    let detach = ShutdownMode::Detach { back_in: BACK_IN };
    let mode = if config.ephemeral { ShutdownMode::Leave } else { detach };
    if leave { agent.leave(mode).await } else { agent.stop(mode).await }
}

/// Reads the configuration again whenever the agent is told to.
async fn reload_on_hangup(mut hangups: Hangups, reload: &Reload, config: &AgentConfig) {
    loop {
        hangups.next().await;
        notify::tell("RELOADING=1");
        if let Err(error) = reload.run(config) {
            tracing::error!(
                error = wire::with_causes(&error),
                reload = reload.attempts(),
                "the configuration is wrong: nothing was changed"
            );
        }
        notify::tell("READY=1");
    }
}

async fn start(config: &AgentConfig, reload: Reload) -> Result<Agent, AgentError> {
    let data_dir = config.data_dir.clone().unwrap_or_default();
    if config.ephemeral && data_dir.parent() == Some(&std::env::temp_dir()) {
        make_temporary_dir(&data_dir)?
    } else if config.client.enabled {
        make_passable_dir(&data_dir)?
    } else {
        make_dir(&data_dir)?
    }
    let (credentials, trust) = config.first_credentials()?;
    let mut http = Vec::new();
    for address in addresses::bind_on_host(config, "http", config.ports.http)? {
        http.push(ports::listen(&address.to_string()).await?);
    }
    let server = config.server.enabled.then(|| ServerParts {
        data_dir: config.server_dir(&data_dir).join("raft"),
        workers: workers(config),
    });
    let mut client = if config.client.enabled { Some(client_config(config, &data_dir)?) } else { None };
    let mut unit_failure = None;
    if let Some(parent) =
        client.as_mut().and_then(|client| client.cgroup_parent.as_mut()).filter(|_| !config.ephemeral)
    {
        match task_unit::start(parent).await {
            Ok(Some(delegated)) => *parent = delegated,
            Ok(None) => {}
            Err(error) => {
                unit_failure = Some(format!(
                    "tasks run outside of a unit, where systemd may remove their limits: {error}"
                ))
            }
        }
    }
    let parts = Parts {
        config: config.clone(),
        server,
        client,
        servers: config.client.all_servers(),
        credentials,
        trust,
        http,
        http_tls: http_tls(config)?,
        socket: data_dir.join("http.sock"),
        rpc: addresses::bind_on_host(config, "rpc", config.ports.rpc)?[0],
        serf: match config.ports {
            PortsSection { serf, rpc, .. } if config.server.enabled && serf != rpc => {
                Some(addresses::bind_on_host(config, "serf", serf)?[0])
            }
            _ => None,
        },
        reload,
        dev: false,
        faults: None,
    };
    let agent = Agent::start(parts).await?;
    if let Some(client) = &agent.client {
        client.conditions().report(model::ConditionKind::Systemd, "", unit_failure);
    }
    Ok(agent)
}

/// TLS of the HTTP API, if it has any.
pub(crate) fn http_tls(
    config: &AgentConfig,
) -> Result<Option<std::sync::Arc<rustls::ServerConfig>>, AgentError> {
    if !config.tls.http {
        return Ok(None);
    }
    let read = |path: &str| {
        std::fs::read_to_string(path).map_err(|source| HostError::File { path: PathBuf::from(path), source })
    };
    let files = TlsFiles {
        cert_pem: read(&config.tls.cert_file)?,
        key_pem: read(&config.tls.key_file)?,
        only_newest: config.tls.min_version == "tls13",
        client_ca_pem: if config.tls.verify_https_client { Some(read(&config.tls.ca_file)?) } else { None },
    };
    tls_config(&files).map(Some).map_err(|error| CertificateError::Unusable(error.to_string()).into())
}

/// One worker for each core unless told otherwise.
fn workers(config: &AgentConfig) -> WorkerSettings {
    let (wanted, kinds) = (config.server.num_schedulers, &config.server.limits.enabled_schedulers);
    let seats = if wanted == 0 { cores() } else { wanted.min(cores()) };
    WorkerSettings { seats, kinds: if kinds.is_empty() { JobKind::ALL.to_vec() } else { kinds.clone() } }
}

/// Cores of this host.
pub(crate) fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, std::num::NonZero::get)
}
