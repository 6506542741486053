//! Flags that every command with an agent at the other end takes.
//!
//! Purpose: address, region, namespace, token and TLS files from flags, then from the environment, then from the
//! selected context, then from the configuration directory.
//! Limits: nothing is connected here; the files are read when the client is made.

use std::path::PathBuf;

use api::{Address, Client, ClientConfig, TlsFiles};

use crate::contexts::{self, SavedContext};
use crate::{CommandError, Environment};

/// The default address of an agent.
const DEFAULT_ADDRESS: &str = "http://127.0.0.1:4646";

/// General options.
#[derive(clap::Args, Clone, Debug, Default)]
pub struct GlobalArgs {
    /// Address of the agent: http://, https://, unix:// or quic://. Overrides NOMAD_ADDR. Default: http://127.0.0.1:4646
    #[arg(long, value_name = "addr")]
    pub address: Option<String>,

    /// Saved context to take these settings from. Overrides NOMAD_CONTEXT. Default: the current one
    #[arg(long, value_name = "context")]
    pub context: Option<String>,

    /// Region to send the request to. Overrides NOMAD_REGION. Default: the agent's region
    #[arg(long, value_name = "region")]
    pub region: Option<String>,

    /// Namespace of the request; '*' lists all namespaces. Overrides NOMAD_NAMESPACE. Default: default
    #[arg(long, value_name = "namespace")]
    pub namespace: Option<String>,

    /// Secret ID of the ACL token. Overrides NOMAD_TOKEN
    #[arg(long, value_name = "token")]
    pub token: Option<String>,

    /// CA certificate for verifying the agent. Overrides NOMAD_CACERT. Default: ca.pem in the configuration directory,
    /// $XDG_CONFIG_HOME/nomadctl or ~/.config/nomadctl
    #[arg(long, value_name = "path")]
    pub ca_cert: Option<PathBuf>,

    /// Directory of CA certificates. Overrides NOMAD_CAPATH
    #[arg(long, value_name = "path")]
    pub ca_path: Option<PathBuf>,

    /// Client certificate for TLS. Overrides NOMAD_CLIENT_CERT. Default: cli.pem in the configuration directory
    #[arg(long, value_name = "path")]
    pub client_cert: Option<PathBuf>,

    /// Private key of the client certificate. Overrides NOMAD_CLIENT_KEY. Default: cli-key.pem in the configuration
    /// directory
    #[arg(long, value_name = "path")]
    pub client_key: Option<PathBuf>,

    /// Name to expect in the agent's certificate. Overrides NOMAD_TLS_SERVER_NAME
    #[arg(long, value_name = "name")]
    pub tls_server_name: Option<String>,

    /// Do not verify the agent's certificate. Overrides NOMAD_SKIP_VERIFY
    #[arg(long, alias = "insecure")]
    pub tls_skip_verify: bool,

    /// Print without colours. NOMAD_CLI_NO_COLOR does the same
    #[arg(long)]
    pub no_color: bool,

    /// Print colours even without a terminal. NOMAD_CLI_FORCE_COLOR does the same
    #[arg(long)]
    pub force_color: bool,

    /// Print the address of the web interface as well
    #[arg(long = "ui", hide = true)]
    pub open_ui: bool,
}

impl GlobalArgs {
    /// Makes a client with these settings.
    pub fn connect(config: ClientConfig) -> Result<Client, CommandError> {
        Client::new(config).map_err(|error| {
            CommandError::from_api(format!("Error initializing client: {error}"), &error)
                .hint(
                    "Certificates come from flags, NOMAD_* variables, or ca.pem, cli.pem and cli-key.pem in",
                )
                .hint("$XDG_CONFIG_HOME/nomadctl or ~/.config/nomadctl. 'nomadctl tls' makes them.")
        })
    }

    /// Puts flags, environment, context and configuration directory together.
    pub fn client_config(&self, env: &Environment) -> Result<ClientConfig, CommandError> {
        self.client_config_with(env, |_| ())
    }

    /// The same, with warnings about a context that is not used as the user may expect.
    pub(crate) fn client_config_with(
        &self,
        env: &Environment,
        warn: impl Fn(&str),
    ) -> Result<ClientConfig, CommandError> {
        let pick = |flag: &Option<String>, name: &str| {
            flag.clone().filter(|value| !value.is_empty()).or_else(|| env.get(name).map(str::to_owned))
        };
        let parse = |address: &str| {
            Address::parse(address)
                .map_err(|error| CommandError::usage(format!("Error initializing client: {error}")))
        };

        let address = pick(&self.address, "NOMAD_ADDR").as_deref().map(parse).transpose()?;
        let saved = contexts::select(self.context.as_deref(), address.as_ref(), env, warn)?;
        let saved = saved.unwrap_or_else(|| SavedContext {
            address: DEFAULT_ADDRESS.to_owned(),
            ..SavedContext::default()
        });

        let mut config = ClientConfig::new(address.map_or_else(|| parse(&saved.address), Ok)?);
        config.tls = self.tls(env, &saved);
        config.region = pick(&self.region, "NOMAD_REGION").or(saved.region);
        config.namespace = pick(&self.namespace, "NOMAD_NAMESPACE").or(saved.namespace);
        config.token = pick(&self.token, "NOMAD_TOKEN").or(saved.token);
        config.basic_auth = env.get("NOMAD_HTTP_AUTH").map(str::to_owned);
        config.connector = env.connector();
        Ok(config)
    }

    fn tls(&self, env: &Environment, saved: &SavedContext) -> TlsFiles {
        let in_directory = |name: &str| Some(env.config_dir()?.join(name)).filter(|path| path.is_file());
        let given =
            |flag: &Option<PathBuf>, name: &str| flag.clone().or_else(|| env.get(name).map(PathBuf::from));

        let [ca_cert, ca_path] = first_pair([
            [given(&self.ca_cert, "NOMAD_CACERT"), given(&self.ca_path, "NOMAD_CAPATH")],
            [saved.ca_cert.clone(), saved.ca_path.clone()],
            [in_directory("ca.pem"), None],
        ]);
        let [client_cert, client_key] = first_pair([
            [given(&self.client_cert, "NOMAD_CLIENT_CERT"), given(&self.client_key, "NOMAD_CLIENT_KEY")],
            [saved.client_cert.clone(), saved.client_key.clone()],
            [in_directory("cli.pem"), in_directory("cli-key.pem")],
        ]);
        let server_name = self.tls_server_name.as_deref().or(env.get("NOMAD_TLS_SERVER_NAME"));

        TlsFiles {
            ca_cert,
            ca_path,
            client_cert,
            client_key,
            server_name: server_name.or(saved.tls_server_name.as_deref()).map(str::to_owned),
            skip_verify: self.tls_skip_verify
                || env.switch("NOMAD_SKIP_VERIFY").unwrap_or(saved.tls_skip_verify),
        }
    }
}

/// Takes two settings that belong together from the first source that has either.
fn first_pair(sources: [[Option<PathBuf>; 2]; 3]) -> [Option<PathBuf>; 2] {
    sources.into_iter().find(|pair| pair.iter().any(Option::is_some)).unwrap_or_default()
}
