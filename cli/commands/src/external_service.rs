//! Connections to Consul and Vault, configured like their own command lines: by environment variables or by flags.
//!
//! Limits: each gets only its own token; nothing of them is kept.

use std::path::PathBuf;

use api::{Address, ApiError, Body, Client, ClientConfig, Method, Query, Request, Response, TlsFiles};
use frontend::{CommandError, Environment};
use serde_json::Value;

/// The default address of Consul.
const CONSUL: &str = "127.0.0.1:8500";
/// The default address of Vault.
const VAULT: &str = "https://127.0.0.1:8200";

/// A Consul or Vault service to talk to.
#[derive(Debug)]
pub(super) struct ExternalService {
    pub(super) client: Client,
    /// The header that carries its token.
    pub(super) headers: Vec<(String, String)>,
}

/// Flags for connecting to Consul or Vault; the environment supplies the rest.
#[derive(Clone, Debug, Default)]
pub(super) struct ConnectionFlags {
    pub(super) address: Option<String>,
    pub(super) token: Option<String>,
    pub(super) token_file: Option<PathBuf>,
    pub(super) auth: Option<String>,
    pub(super) is_tls: bool,
    pub(super) verify: Option<bool>,
    pub(super) ca_cert: Option<PathBuf>,
    pub(super) ca_path: Option<PathBuf>,
    pub(super) client_cert: Option<PathBuf>,
    pub(super) client_key: Option<PathBuf>,
}

impl ExternalService {
    /// The Consul agent that flags or `CONSUL_*` name.
    pub(super) fn consul(told: &ConnectionFlags, env: &Environment) -> Result<ExternalService, CommandError> {
        let address = told.address.as_deref().or_else(|| env.get("CONSUL_HTTP_ADDR")).unwrap_or(CONSUL);
        let is_tls = told.is_tls || env.switch("CONSUL_HTTP_SSL").unwrap_or(false);
        let file = told.token_file.clone().or_else(|| env.get("CONSUL_HTTP_TOKEN_FILE").map(PathBuf::from));
        let token = match (&told.token, file) {
            (Some(token), _) => Some(token.clone()),
            (None, Some(file)) => Some(read_token(&file)?),
            (None, None) => env.get("CONSUL_HTTP_TOKEN").map(str::to_owned),
        };
        let mut config = config(address, is_tls, env)?;
        config.tls = tls(told, env, "CONSUL");
        let verify = told.verify.or_else(|| env.switch("CONSUL_HTTP_SSL_VERIFY"));
        config.tls.skip_verify = verify == Some(false);
        config.basic_auth = told.auth.clone().or_else(|| env.get("CONSUL_HTTP_AUTH").map(str::to_owned));
        ExternalService::new(config, "x-consul-token", token)
    }

    /// The Vault that flags or `VAULT_*` name.
    pub(super) fn vault(told: &ConnectionFlags, env: &Environment) -> Result<ExternalService, CommandError> {
        let address = told
            .address
            .as_deref()
            .or_else(|| env.get("VAULT_ADDR"))
            .or_else(|| env.get("BAO_ADDR"))
            .unwrap_or(VAULT);
        let token = told
            .token
            .clone()
            .or_else(|| env.get("VAULT_TOKEN").or_else(|| env.get("BAO_TOKEN")).map(str::to_owned));
        // Where `vault login` and `bao login` leave it.
        let token = token.or_else(|| read_token(&PathBuf::from(env.home()?).join(".vault-token")).ok());
        let mut config = config(address, false, env)?;
        config.tls = tls(told, env, "VAULT");
        config.tls.ca_cert = config.tls.ca_cert.take().or_else(|| env.get("BAO_CACERT").map(PathBuf::from));
        config.tls.skip_verify = env.switch("VAULT_SKIP_VERIFY").unwrap_or(false);
        let mut vault = ExternalService::new(config, "x-vault-token", token)?;
        let namespace = env.get("VAULT_NAMESPACE").map(str::to_owned);
        vault.headers.extend(namespace.map(|namespace| ("x-vault-namespace".to_owned(), namespace)));
        Ok(vault)
    }

    fn new(
        config: ClientConfig,
        header: &str,
        token: Option<String>,
    ) -> Result<ExternalService, CommandError> {
        let client = Client::new(config)
            .map_err(|error| CommandError::failed(format!("Error initializing client: {error}")))?;
        Ok(ExternalService {
            client,
            headers: token.map(|token| (header.to_owned(), token)).into_iter().collect(),
        })
    }

    /// Sends a request and returns its JSON answer.
    pub(super) async fn ask(&self, method: Method, path: &str, body: Value) -> Result<Value, ApiError> {
        let body = if body.is_null() { Body::Empty } else { Body::Json(body) };
        let headers = self.headers.clone();
        let request = Request { body, headers, ..Request::new(method, path, Query::default()) };

        let mut response = self.client.send(request.clone()).await?;
        if let Some(address) = self.active_server(&response) {
            let client = Client::new(ClientConfig { address, ..self.client.config().clone() })?;
            response = client.send(request).await?;
        }
        Ok(response.json::<Value>().await?.value)
    }

    /// Returns the server to which a standby redirects, unless the token would lose the protection of TLS.
    fn active_server(&self, response: &Response) -> Option<Address> {
        let location = response.headers.get("location").filter(|_| response.status == 307)?;
        let (origin, _) = location.to_str().ok()?.split_once("/v1/")?;

        let needs_tls = matches!(self.client.config().address, Address::Tcp { tls: true, .. });
        Address::parse(origin)
            .ok()
            .filter(|address| matches!(address, Address::Tcp { tls, .. } if *tls || !needs_tls))
    }

    /// Reads something; none when it is not there.
    pub(super) async fn find(&self, path: &str) -> Result<Option<Value>, ApiError> {
        match self.ask(Method::GET, path, Value::Null).await {
            Ok(found) => Ok(Some(found)),
            Err(ApiError::Status { status: 404, .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }
}

/// Both programs take addresses without a scheme.
fn config(address: &str, is_tls: bool, env: &Environment) -> Result<ClientConfig, CommandError> {
    let address = match (address.contains("://"), is_tls) {
        (true, _) => address.to_owned(),
        (false, true) => format!("https://{address}"),
        (false, false) => format!("http://{address}"),
    };
    let address = Address::parse(&address).map_err(|error| CommandError::failed(error.to_string()))?;
    Ok(ClientConfig { connector: env.connector(), ..ClientConfig::new(address) })
}

fn tls(told: &ConnectionFlags, env: &Environment, program: &str) -> TlsFiles {
    let path = |flag: &Option<PathBuf>, name: &str| {
        flag.clone().or_else(|| env.get(&format!("{program}_{name}")).map(PathBuf::from))
    };
    TlsFiles {
        ca_cert: path(&told.ca_cert, "CACERT"),
        ca_path: path(&told.ca_path, "CAPATH"),
        client_cert: path(&told.client_cert, "CLIENT_CERT"),
        client_key: path(&told.client_key, "CLIENT_KEY"),
        server_name: env.get(&format!("{program}_TLS_SERVER_NAME")).map(str::to_owned),
        skip_verify: false,
    }
}

fn read_token(file: &std::path::Path) -> Result<String, CommandError> {
    let text = std::fs::read_to_string(file)
        .map_err(|error| CommandError::failed(format!("Error reading {}: {error}", file.display())))?;
    Ok(text.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_token_of_the_last_login_is_used_unless_one_is_given() {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join(".vault-token"), "kept\n").unwrap();
        let env = Environment::of([("HOME", home.path().to_str().unwrap())]);
        let token = |told: &ConnectionFlags| ExternalService::vault(told, &env).unwrap().headers.remove(0).1;
        assert_eq!(token(&ConnectionFlags::default()), "kept");
        assert_eq!(
            token(&ConnectionFlags { token: Some("given".to_owned()), ..ConnectionFlags::default() }),
            "given"
        );
    }
}
