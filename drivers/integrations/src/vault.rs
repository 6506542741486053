//! Requests to Vault or OpenBao.
//!
//! Limits: each takes at most [`TIMEOUT`]; one redirect of a standby is followed, never from HTTPS to HTTP.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use connector::{Tls, Trust};
use hyper::header::LOCATION;
use hyper::{Request, StatusCode};
use parking_lot::RwLock;
use primitives::{Name, Secret};
use serde_json::{Value, json};
use url::{Position, Url};

use super::exchange::{Peer, RemoteError, Response, decode, encode_path, foreign_response};
use crate::{Budget, Document};

const NAME: &str = "Vault";
/// Stands for a unix socket in URLs. A redirect to anywhere else goes over TCP.
const SOCKET_URL: &str = "http://localhost/";
const TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout for Vault to report whether it is sealed.
const STATUS_TIMEOUT: Duration = Duration::from_secs(3);

/// The settings for connecting and logging in to Vault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VaultSettings {
    /// Its URL.
    pub address: String,
    /// The mount path of its JWT auth method.
    pub auth_path: String,
    /// The role of tasks that name none; the method's default when empty.
    pub role: String,
    /// The namespace of tasks that name none.
    pub namespace: String,
    /// A file of authorities that sign its certificate, instead of the host's.
    pub ca_file: Option<PathBuf>,
    /// A directory of such files; `ca_file` wins.
    pub ca_path: Option<PathBuf>,
    /// The certificate that is shown to it.
    pub cert_file: Option<PathBuf>,
    /// The key of that certificate.
    pub key_file: Option<PathBuf>,
    /// The name in its certificate, if not the host of its address.
    pub tls_server_name: String,
    /// Accepts any certificate.
    pub tls_skip_verify: bool,
}

impl Default for VaultSettings {
    fn default() -> Self {
        Self {
            address: "https://vault.service.consul:8200".to_owned(),
            auth_path: "jwt-nomad".to_owned(),
            role: String::new(),
            namespace: String::new(),
            ca_file: None,
            ca_path: None,
            cert_file: None,
            key_file: None,
            tls_server_name: String::new(),
            tls_skip_verify: false,
        }
    }
}

impl VaultSettings {
    /// Whether the address is a unix socket, or an HTTP or HTTPS URL that API paths can be appended to.
    #[must_use]
    pub fn has_valid_address(&self) -> bool {
        let is_plain = |url: &Url| url[Position::AfterPath..].is_empty() && !url.authority().contains('@');
        Url::parse(self.base_url())
            .is_ok_and(|url| matches!(url.scheme(), "http" | "https") && is_plain(&url))
    }

    fn socket(&self) -> Option<&str> {
        self.address.strip_prefix("unix://").filter(|path| path.starts_with('/'))
    }

    fn base_url(&self) -> &str {
        if self.socket().is_some() { SOCKET_URL } else { &self.address }
    }
}

/// The Vault of a client. Every request uses the settings that were given last.
pub struct VaultServer(RwLock<Arc<VaultSettings>>);

impl VaultServer {
    pub fn new(settings: VaultSettings) -> Self {
        Self(RwLock::new(Arc::new(settings)))
    }

    /// The settings in force.
    pub fn settings(&self) -> Arc<VaultSettings> {
        Arc::clone(&self.0.read())
    }

    /// Replaces the settings, also for sessions that have begun.
    pub fn configure(&self, settings: VaultSettings) {
        *self.0.write() = Arc::new(settings);
    }

    /// Returns why Vault cannot take logins now.
    pub async fn outage(&self) -> Option<String> {
        match self.status().await {
            Ok(status) if status["initialized"] == false => Some("Vault is not initialized".to_owned()),
            Ok(status) => (status["sealed"] == true).then(|| "Vault is sealed".to_owned()),
            Err(RemoteError::Unavailable(reason)) => Some(reason),
            Err(RemoteError::Refused { .. } | RemoteError::TooLarge(_)) => None,
        }
    }

    pub async fn status(&self) -> Result<Value, RemoteError> {
        let vault = Vault { timeout: STATUS_TIMEOUT, ..self.session("", Secret::default()) };
        vault.request("GET", "sys/seal-status", &Value::Null).await
    }

    /// Makes requests in a namespace with a token; both may be empty.
    pub fn session(&self, namespace: &str, token: Secret) -> Vault<'_> {
        Vault {
            server: self,
            namespace: namespace.to_owned(),
            token,
            timeout: TIMEOUT,
            budget: Budget::default(),
        }
    }
}

/// Vault as the holder of one token sees it.
pub struct Vault<'a> {
    server: &'a VaultServer,
    namespace: String,
    token: Secret,
    timeout: Duration,
    budget: Budget,
}

impl Vault<'_> {
    /// Gives up on requests sooner.
    pub fn within(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Charges responses to a budget.
    pub fn with_budget(self, budget: Budget) -> Self {
        Self { budget, ..self }
    }

    /// Uses another token in the same namespace.
    pub fn with_token(self, token: Secret) -> Self {
        Self { token, ..self }
    }

    /// Asks that the token live for `increment` more seconds.
    pub async fn renew_self(&self, increment: u64) -> Result<Value, RemoteError> {
        self.request("POST", "auth/token/renew-self", &json!({ "increment": increment })).await
    }

    /// Whether Vault says that the token is invalid; false during an outage.
    pub async fn rejects_token(self) -> bool {
        // A valid token may be denied either path: the first by a proxy, the second by its policies.
        let vault = self.within(STATUS_TIMEOUT);
        for path in ["sys/internal/ui/mounts", "auth/token/lookup-self"] {
            let response = vault.request("GET", path, &Value::Null).await;
            if response.err().and_then(|error| error.status()) != Some(StatusCode::FORBIDDEN) {
                return false;
            }
        }
        true
    }

    /// Exchanges an identity for a token; returns the `auth` object of the response.
    pub async fn login(&self, role: &str, identity: &Secret) -> Result<Value, RemoteError> {
        let settings = self.server.settings();
        let role = if role.is_empty() { &settings.role } else { role };
        let path = format!("auth/{}/login", settings.auth_path.trim_matches('/'));
        let body = json!({ "role": role, "jwt": identity.reveal() });
        Ok(decode_own(&self.send("POST", &path, &body).await?, &body["jwt"])?.json["auth"].clone())
    }

    /// Makes a request to a path below `/v1/`, which may have a query.
    pub async fn request(&self, method: &str, path: &str, body: &Value) -> Result<Value, RemoteError> {
        Ok(self.fetch(method, path, body).await?.json)
    }

    /// As [`Self::request`], for a response that is kept and goes on counting against the budget.
    pub async fn fetch(&self, method: &str, path: &str, body: &Value) -> Result<Document, RemoteError> {
        decode_own(&self.send(method, path, body).await?, body)
    }

    async fn send(&self, method: &str, path: &str, body: &Value) -> Result<Response, RemoteError> {
        let path = canonical_path(path);
        let (path, query) = path.split_at(path.find('?').unwrap_or(path.len()));
        let settings = self.server.settings();
        let url = format!("{}/v1/{}{query}", settings.base_url().trim_end_matches('/'), encode_path(path));
        let url =
            Url::parse(&url).map_err(|error| RemoteError::Unavailable(format!("vault.address: {error}")))?;
        let answer = self.send_to(method, &url, body).await?;
        let location =
            answer.headers.get(LOCATION).filter(|_| answer.status == StatusCode::TEMPORARY_REDIRECT);
        match location.and_then(|location| url.join(location.to_str().ok()?).ok()) {
            Some(active) if [url.scheme(), "https"].contains(&active.scheme()) => {
                self.send_to(method, &active, body).await
            }
            _ => Ok(answer),
        }
    }

    async fn send_to(&self, method: &str, url: &Url, body: &Value) -> Result<Response, RemoteError> {
        let (settings, host) = (self.server.settings(), url.host_str().unwrap_or_default());
        let tls = (url.scheme() == "https").then(|| Tls {
            server_name: Some(settings.tls_server_name.clone()).filter(|name| !name.is_empty()),
            trust: Trust::new(
                !settings.tls_skip_verify,
                settings.ca_file.clone().or(settings.ca_path.clone()),
            ),
            identity: settings.cert_file.clone().zip(settings.key_file.clone()),
        });
        let address = match settings.socket() {
            Some(socket) if url.as_str().starts_with(SOCKET_URL) => socket.to_owned(),
            _ => format!("{host}:{}", url.port_or_known_default().unwrap_or_default()),
        };
        let request = Request::builder().method(method).uri(&url[Position::BeforePath..]);
        let headers = [
            ("x-vault-token", self.token.reveal()),
            ("x-vault-namespace", &self.namespace),
            ("x-vault-request", "true"),
        ];
        let peer = Peer {
            name: NAME,
            address: &address,
            tls,
            timeout: self.timeout,
            budget: &self.budget,
            connection: None,
            hangup_hint: "",
        };
        peer.send(request, &headers, body).await
    }
}

/// Removes empty and relative segments, which Vault refuses. A query stays as it is.
pub fn canonical_path(path: &str) -> String {
    let (path, query) = path.split_at(path.find('?').unwrap_or(path.len()));
    format!("{}{query}", text::clean_path(&format!("/{path}")).trim_start_matches('/'))
}

/// Only Vault itself can say that a secret is gone or a token invalid. Anybody else's word counts as an outage.
fn decode_own(response: &Response, secret: &Value) -> Result<Document, RemoteError> {
    let decoded = decode(NAME, response, secret);
    let is_foreign = match &decoded {
        // Vault has 204 for that.
        Ok(_) => response.status == StatusCode::OK && response.body.is_empty(),
        Err(RemoteError::Refused { .. }) => {
            // The 404 for a deleted version has the form of a secret.
            let json: Value = serde_json::from_slice(&response.body).unwrap_or_default();
            !json["errors"].is_array() && !json["request_id"].is_string()
        }
        Err(RemoteError::Unavailable(_) | RemoteError::TooLarge(_)) => false,
    };
    if is_foreign { Err(foreign_response(NAME, response, secret)) } else { decoded }
}

/// The node attributes that follow from a response of `sys/seal-status`.
pub fn attributes(status: &Value) -> Vec<(Name, Name)> {
    let attribute = |key: &str| Some((Name::from(format!("vault.{key}")), Name::from(status[key].as_str()?)));
    let told = ["version", "cluster_id", "cluster_name"].into_iter().filter_map(attribute);
    told.chain([(Name::from("vault.accessible"), Name::from("true"))]).collect()
}
