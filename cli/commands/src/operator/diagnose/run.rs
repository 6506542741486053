//! The command: it finds the servers and this host's certificates, and prints the reports.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use api::view::ConditionView;
use api::{Address, ClientConfig, Query, TlsFiles, TlsSetupError};
use frontend::agent_host::ConnectionSetup;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs, contexts};
use futures::future::join_all;
use wire::{with_causes, with_port};

use super::checks::Origin;
use super::report::{Outcome, Report, Section};

/// The configuration of an agent that was installed from a package.
const DEFAULT_CONFIG: &str = "/etc/nomadctl.d";
/// The time that an agent has to list its servers.
const AGENT_TIMEOUT: Duration = Duration::from_secs(3);

/// Test the network path from this host to each server
///
/// Checks that a server's name resolves, that it answers by UDP or TCP, that packets are allowed to be large enough, and
/// that both sides accept each other's certificate. It needs neither a leader nor a running agent on this host.
///
/// Without arguments it tests the servers in the agent's configuration and those that the running agent knows. It uses
/// the agent's address and certificates; without a configuration, the certificates of the command line.
///
/// The exit code is 1 if a check fails.
#[derive(clap::Args, Debug)]
pub(crate) struct DiagnoseArgs {
    #[command(flatten)]
    global: GlobalArgs,

    #[command(flatten)]
    output: OutputArgs,

    /// Configuration file or folder of this host's agent; may be repeated. The default is /etc/nomadctl.d, if it can be read
    #[arg(long, value_name = "path")]
    config: Vec<PathBuf>,

    /// Servers to test, as host or host:port
    #[arg(value_name = "server")]
    servers: Vec<String>,
}

impl DiagnoseArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let api = self.global.client_config(context.env)?;
        let config = self.agent_config(context)?;
        let agent = self.agent_flags(config.as_ref()).client_config(context.env)?;
        let servers = self.servers(config.as_ref(), agent.clone()).await;
        let servers: BTreeSet<String> = servers.iter().map(|server| with_port(server)).collect();
        if servers.is_empty() {
            return Err(CommandError::usage("Found no servers to test")
                .hint("Name them as arguments, or give the agent's configuration with -config."));
        }

        let origin = config.map_or_else(|| origin_of_command_line(&api.tls), origin_of_agent);
        let reports = join_all(servers.iter().map(|server| origin.check(server))).await;
        let mut reports: Vec<Section> = reports.into_iter().flatten().map(Report::finish).collect();
        reports.extend(conditions_of_agent(context, agent).await.and_then(Section::of_conditions));
        let failed = reports.iter().filter(|report| report.has_failed()).count();

        self.output.print(context.ui, &reports.iter().map(Section::to_json).collect(), || {
            let details: String = reports.iter().map(Section::to_text).collect();
            format!("{details}{} of {} passed", reports.len() - failed, reports.len())
        })?;
        Ok(if failed == 0 { Exit::OK } else { Exit::FAILED })
    }

    fn agent_config(&self, context: &Context<'_>) -> Result<Option<ConnectionSetup>, CommandError> {
        let use_default = self.config.is_empty() && Path::new(DEFAULT_CONFIG).read_dir().is_ok();
        let paths = if use_default { vec![DEFAULT_CONFIG.into()] } else { self.config.clone() };

        context.agent_host.connection(&paths).map_err(|error| CommandError::caused_by(&*error))
    }

    /// Returns the flags for reaching this host's agent, unless the user has named another.
    fn agent_flags(&self, config: Option<&ConnectionSetup>) -> GlobalArgs {
        let mut flags = self.global.clone();
        if flags.address.is_none() && flags.context.as_deref().is_none_or(|name| name == contexts::NONE) {
            let socket = config.and_then(|config| config.socket.clone());
            flags.address = socket.map(|path| Address::Unix { path }.to_string());
        }
        flags
    }

    async fn servers(&self, config: Option<&ConnectionSetup>, api: ClientConfig) -> Vec<String> {
        if !self.servers.is_empty() {
            return self.servers.clone();
        }
        let Some(config) = config else { return known_to_agent(api).await };

        let mut servers = [config.servers.clone(), known_to_agent(api).await].concat();
        if servers.is_empty() {
            servers.extend(config.advertised.clone());
        }
        servers
    }
}

/// Asks an agent for its servers. One that is down or cut off is no error: that is when this command is needed.
async fn known_to_agent(api: ClientConfig) -> Vec<String> {
    let Ok(client) = GlobalArgs::connect(api) else { return Vec::new() };

    let requests = ["/v1/agent/servers", "/v1/status/peers"].map(|path| {
        let query = Query { stale: true, ..Query::default() };
        tokio::time::timeout(AGENT_TIMEOUT, client.get::<Vec<String>>(path, query))
    });
    let replies = join_all(requests).await.into_iter().filter_map(|reply| reply.ok()?.ok());
    replies.flat_map(|reply| reply.value).collect()
}

/// Returns none if no agent runs, or if it is too old to have conditions.
async fn conditions_of_agent(context: &Context<'_>, api: ClientConfig) -> Option<Vec<ConditionView>> {
    let client = GlobalArgs::connect(api).ok()?;
    let reply = tokio::time::timeout(AGENT_TIMEOUT, client.get("/v1/agent/conditions", Query::default()))
        .await
        .ok()?;
    if reply.as_ref().is_err_and(|error| error.status() == Some(403)) {
        context.ui.warn("The agent's conditions are left out: they need a token with agent:read.");
    } else if let Err(error) = &reply
        && error.status().is_some_and(|status| status >= 500)
    {
        context.ui.warn(&format!("The agent's conditions are left out, but its log has them: {error}"));
    }
    Some(reply.ok()?.value)
}

fn origin_of_agent(config: ConnectionSetup) -> Origin {
    let credentials = match config.credentials {
        Ok(None) => Err(Outcome::Skip(
            "this agent has no tls block and has not been given a certificate; if it runs, its log says why"
                .to_owned(),
        )),
        Ok(Some(credentials)) => Ok(credentials),
        Err(error) => Err(Outcome::Fail(with_causes(&*error))),
    };
    Origin { ip: Some(config.ip), carrier: config.carrier, credentials }
}

fn origin_of_command_line(files: &TlsFiles) -> Origin {
    let credentials = files.quic().map_err(|error| {
        if matches!(error, TlsSetupError::QuicNeeds { .. } | TlsSetupError::QuicVerifies) {
            Outcome::Skip(
                "no certificate to test with: give -config, or -ca-cert, -client-cert and -client-key"
                    .to_owned(),
            )
        } else {
            Outcome::Fail(error.to_string())
        }
    });
    Origin { ip: None, carrier: None, credentials }
}
